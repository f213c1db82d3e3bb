import { afterAll, beforeAll, expect, test } from 'vitest'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ speed: 0 })
})

afterAll(() => harness.close())

const field = (message: { fields?: { name: string; value: string }[] }, name: string) =>
  message.fields?.find((one) => one.name === name)?.value

const power = async (node: string, to: 'on' | 'off') => {
  const reply = await fetch(`${harness.sim.control}/api/lab/nodes/${node}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ power: to }),
  })
  expect(reply.status).toBeLessThan(300)
  // Corosync takes a moment to notice.
  await harness.sim.cluster.clock.advance(60)
}

test('three nodes: one may go, then none, then the cluster is read-only; every card says so', async () => {
  expect((await harness.say('quorum', 'viewer')).state).toBe('ok')
  expect(field(await harness.say('status', 'viewer'), 'Quorum')).toBe('Quorate: 3 of 3 votes, can lose 1 more node')
  await power('pve3', 'off')
  const lastMargin = 'Quorate: 2 of 3 votes, cannot lose another node'
  const edge = await harness.say('status', 'viewer')
  expect(field(edge, 'Quorum')).toBe(lastMargin)
  expect(edge.state).toBe('warning')
  expect(edge.title).toContain('pve3 offline')
  const quorum = await harness.say('quorum', 'viewer')
  expect(quorum).toMatchObject({ state: 'warning', title: lastMargin })
  expect(field(quorum, 'Offline')).toBe('pve3')
  const summarize = ({ table }: typeof quorum) => [table?.columns, table?.rows.map((row) => row.slice(0, 3))]
  expect(quorum.table?.rows[2]?.slice(0, 3)).toEqual(['pve3', 'offline', '1'])
  for (const line of ['cluster info', 'node list'])
    expect(summarize(await harness.say(line, 'viewer')), line).toEqual(summarize(quorum))
  expect((await harness.say('node list', 'viewer')).title).toBe('Nodes of main: 2 of 3 online')
  const storages = await harness.say('storage list', 'viewer')
  expect(storages.table?.rows).toContainEqual(['local', 'unknown', 'pve3 (unknown)', 'dir', expect.anything(), 'no'])
  expect((await harness.say('vm create web1 node:pve3')).error?.code).toBe('node-offline')
  await power('pve2', 'off')
  const lost = await harness.say('quorum', 'viewer')
  expect(lost.state).toBe('failed')
  expect(lost.title).toBe('No quorum: 1 of 3 votes, 2 needed')
  expect((await harness.say('status', 'viewer')).state).toBe('failed')
})
