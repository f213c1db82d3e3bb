/** Two nodes and a QDevice: what the commands say of the votes is what the simulator then does. */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { surveyCluster } from '../../../src/app/check/read-cluster.ts'
import { judgeCluster } from '../../../src/app/check/result.ts'
import { computeQuorum } from '../../../src/cluster/hosts/quorum.ts'
import { readVoters } from '../../../src/cluster/hosts/voters.ts'
import { injectFault } from '../../../src/features/drills/job/inject-fault.ts'
import { requireSpareVotes } from '../../../src/features/updates/cluster-checks.ts'
import { KnownNodes, KnownNodesFile } from '../../../src/proxmox/http/known-nodes.ts'
import { QdeviceMemory } from '../../../src/proxmox/http/qdevice-memory.ts'
import type { Proxmox } from '../../../src/proxmox/port.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { splitNetwork } from '../../../src/simulator/faults/node-faults.ts'
import { changeQdevice } from '../../../src/simulator/model/qdevice.ts'
import { fakeSteps } from '../../commands/fixtures/fake-steps.ts'
import { strings } from '../../commands/fixtures/harness.ts'
import { until } from '../../until.ts'
import {
  basicCases,
  expectTruePrediction,
  harness,
  node,
  say,
  startProcess,
  textOf,
  useQdevicePair,
} from './qdevice-pair.ts'

useQdevicePair()

test.each(basicCases)(
  'impact and drill are right about $lost with server $server, pve1 $pve1, pve2 $pve2',
  expectTruePrediction,
)

test('a drill sends nothing if the service has ended since its checks', async () => {
  changeQdevice(node('pve2'), 'qdevice-ended')
  const context = {
    payload: { node: 'pve1', kind: 'shutdown', accept: [] },
    job: { id: 'j-1' },
    proxmox: harness.proxmox,
    strings: strings.en,
    drills: { postEvent: async () => {} },
    step: fakeSteps(),
    userError: (code: string, { checks }: { checks: string }) => new Error(`${code}: ${checks}`),
  }
  const drill = { context, baseline: {}, clockNode: 'pve2', nooutOwner: 'nobody', mustRecountVotes: true }
  await expect(injectFault(drill as never, async () => expect.unreachable())).rejects.toThrow(
    /checks-failed.*corosync-qdevice: pve2/,
  )
})

test('with one address, the other node is unknown: no alarm, and no drill or reboot that needs it', async () => {
  startProcess({ endpoints: harness.sim.endpoints.slice(0, 1) })
  const unknown = "The QDevice's vote on pve2 is unknown"
  // This also replaces the stored findings, which `status` shows.
  expect((await say('health votes')).state).toBe('info')
  for (const line of ['status', 'quorum']) expect((await say(line)).state, line).toBe('info')
  expect(await textOf('status')).toContain(unknown)
  expect((await say('impact pve1')).title).toContain('quorum is unknown')
  expect(await textOf('drill run pve1')).toContain('quorum without pve1 is unknown')
  expect((await say('drill run pve2 accept:chatops')).error).toBeUndefined()
  expect((await say('node update pve1 local:yes')).error?.code).toBe('resets-other-node')
  expect(await textOf('node update pve1 local:yes reboot:false')).toContain(unknown)
})

test('one configured address is enough once the cluster has named the other', async () => {
  const { endpoints, fingerprints } = harness.sim
  const nodes = new KnownNodes()
  nodes.learn([{ name: 'pve2', origin: endpoints[1]!, fingerprint: fingerprints[1]! }])
  startProcess({ endpoints: endpoints.slice(0, 1), nodes })

  for (const line of ['health votes', 'status']) expect((await say(line)).state, line).toBe('ok')
  expect((await say('drill run pve1')).state).toBe('waiting')
})

test('a QDevice that was never seen running is not ruled out', async () => {
  for (const name of ['pve1', 'pve2']) changeQdevice(node(name), 'qdevice-ended')
  startProcess()
  for (const line of ['health votes', 'quorum', 'node check'])
    expect(await textOf(line), line).toContain('start corosync-qdevice')
})

test('a node is asked at the address that the cluster names, and is out of reach until that has answered', async () => {
  const { endpoints, fingerprints } = harness.sim
  const nodes = new KnownNodes()
  nodes.learn([{ name: 'pve2', origin: endpoints[1]!, fingerprint: fingerprints[1]! }])
  nodes.silentOrigins.add(endpoints[1]!)
  changeQdevice(node('pve2'), 'qdevice-ended')

  const client = startProcess({ endpoints: endpoints.slice(0, 1), nodes })
  const readView = async () => (await readVoters(client, {})).qdevice?.views?.pve2
  expect(await readView()).toBe('out-of-reach')
  await until(() => nodes.qdeviceMemory.answeredOrigins.size > 0, 'the answer of pve2')
  expect(await readView()).toBe('ended')
})

test("the answer at a load balancer counts as no node's", async () => {
  const nodes = new KnownNodes()
  const endpoints = harness.sim.endpoints.slice(0, 1)
  nodes.identify(endpoints[0]!, 'pve2')
  const { qdevice } = await readVoters(startProcess({ endpoints, nodes }), {})
  expect(qdevice).toEqual({ votes: 1, isConnected: true, views: { pve1: 'out-of-reach', pve2: 'out-of-reach' } })
})

test('a QDevice that runs on no node is remembered over a restart, until corosync.conf changes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-qdevice-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const restart = () => startProcess({ nodes: new KnownNodes(new KnownNodesFile(join(folder, 'main.json'), '')) })
  restart()
  expect((await say('quorum')).state).toBe('ok')

  for (const name of ['pve1', 'pve2']) changeQdevice(node(name), 'qdevice-ended')
  const client = restart()
  expect(await textOf('quorum')).toContain('not running on pve1, pve2')

  delete node('pve1').config.corosync!.qdevice
  expect((await readVoters(client, {})).qdevice).toBeUndefined()
})

test('a service that outlives the removal of its QDevice by seconds is not remembered', () => {
  const memory = new QdeviceMemory()
  memory.noteSeen('3', 0)
  memory.noteSeen('4', 1000)
  expect(memory.readConfig()).toBe('3')
  memory.noteSeen('4', 70_000)
  expect(memory.readConfig()).toBe('4')
})

test('a damaged file that cannot be replaced does not hide a QDevice that was seen', () => {
  const folder = mkdtempSync(join(tmpdir(), 'qdevice-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = new KnownNodesFile(join(folder, 'main.json'), 'trust')
  file.writeQdeviceConfig('damaged')
  // A folder in the place of the temporary file makes each write fail, also for root.
  mkdirSync(join(folder, `main.json.qdevice.${process.pid}`))

  const memory = new QdeviceMemory(file)
  for (const nowMs of [0, 70_000]) memory.noteSeen('4', nowMs)
  expect(memory.readConfig()).toBe('4')
})

test('an update does not do without an offline node if quorum then rests on an unknown vote', () => {
  const members = ['a', 'b', 'c', 'd'].map((name) => ({ name, online: name !== 'd' }))
  const update = (view: 'connected' | 'out-of-reach') => () => {
    const qdevice = { votes: 1, isConnected: true, views: { a: 'connected', b: view, c: view } } as const
    requireSpareVotes({ quorate: true, members, votes: [], qdevice }, ['a'], ['d'])
  }

  expect(update('connected')).not.toThrow()
  expect(update('out-of-reach')).toThrow('update-node-offline')
})

test('a node that is offline is not asked, and two nodes without a QDevice are searched only once', async () => {
  const client = startProcess()
  const listAsked = async (): Promise<string[]> => {
    const asked: string[] = []
    const qdevice: Proxmox['qdevice'] = (options) => {
      asked.push(options?.node ?? 'any')
      return client.qdevice(options)
    }
    await readVoters({ ...client, qdevice }, {})
    return asked
  }

  const corosync = node('pve1').config.corosync!
  delete corosync.qdevice
  expect([await listAsked(), await listAsked()]).toEqual([['pve1', 'pve2'], ['any']])

  corosync.qdevice = { isConnected: true }
  cutPower(harness.sim.cluster, node('pve2'))
  await harness.sim.cluster.clock.advance(20)
  expect(await listAsked()).toEqual(['pve1'])
})

describe('the replica of a guest', () => {
  const changeJob = (change: object) => Object.assign(node('pve1').config.replication!.get('100-0')!, change)
  beforeEach(() => void startProcess())

  test.each([{ error: 'out of space' }, { isDisabled: true }, { stalledAt: 1000 }])(
    'is outdated with %o',
    async (change) => {
      expect((await say('drill run pve1')).error).toBeUndefined()
      changeJob(change)
      expect(await textOf('impact pve1')).toContain('late, failing or disabled')
      // A job that is only late runs when the drill requests it.
      const expected = 'stalledAt' in change ? 'so no writes are lost' : 'vm replicate 100'
      expect(await textOf('drill run pve1')).toContain(expected)
    },
  )

  test('that was never made leaves it down, and no drill is accepted', async () => {
    changeJob({ hasNeverSynced: true })
    expect((await say('impact pve1')).title).toMatch(/\bweb\b[^;]* would stay down/)
    expect((await say('drill run pve1')).error?.says).toContain('web (vm:100)')
  })

  test('that is being written does not prevent a drill, whose job waits for it', async () => {
    changeJob({ pid: 4711 })
    expect((await say('drill run pve1')).error).toBeUndefined()
    expect(await textOf('node shutdown pve2')).toContain('replication 100-0 (pve1)')
  })
})

test('the node that loses a split has no vote, although it is connected', async () => {
  splitNetwork(harness.sim.cluster, node('pve2'))
  await harness.sim.cluster.clock.advance(10)

  const voters = await readVoters(startProcess({ endpoints: [harness.sim.endpoints[1]!] }), {})

  expect(computeQuorum(voters)).toMatchObject({ quorate: false, present: 1, expected: 3 })
})

test.each(['repaired', 'ended', 'disconnected'] as const)(
  '`quorum check` on pve1, whose service is %s, claims nothing about the vote of pve2',
  async (service) => {
    changeQdevice(node('pve1'), `qdevice-${service}`)
    const reading = await surveyCluster(startProcess({ endpoints: [harness.sim.endpoints[0]!] }), () => {})

    const { findings, impact } = judgeCluster(reading, '9.2', { language: 'en', tz: 'UTC' }, 'none')

    const text = expect.stringContaining('only with the vote of a QDevice on pve2')
    expect(impact.find((loss) => loss.node === 'pve1')).toMatchObject({ state: 'warning', text })
    const ofVotes = findings.filter(({ topic }) => topic === 'Votes').map((finding) => finding.text)
    expect(ofVotes).toEqual(service === 'repaired' ? [] : [expect.stringMatching(/^pve1 has no vote of a QDevice/)])
  },
)
