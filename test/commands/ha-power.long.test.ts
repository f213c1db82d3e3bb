import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { UserError } from '../../src/core/errors.ts'
import type { RunContext } from '../../src/core/worker.ts'
import guestPower from '../../workers/guests/guest-power.ts'
import { fakeSteps } from './fixtures/fake-steps.ts'
import { CommandHarness, strings } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web1')
  // The rounds of the HA manager then take longer than these tests.
  harness.sim.cluster.clock.setSpeed(1)
})

beforeEach(() => {
  site().ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'stopped' } })
})

afterAll(() => harness.close())

const site = () => harness.sim.cluster.nodes[0]!.config

/** Starts the machine under HA; `patience` is what the worker waits with until it runs. */
async function start(patience: RunContext<unknown, never>['pollUntil']) {
  const context = {
    payload: guestPower.payload.parse({ vmid: 100, kind: 'qemu', name: 'web1', action: 'start' }),
    job: { id: 'j-1', cluster: 'main' },
    proxmox: harness.proxmox,
    step: fakeSteps({
      async waitForTask(_: string, upid: string) {
        await harness.ended(upid)
        return { upid, exit: 'OK', log: [], starttime: 0 }
      },
    }),
    pollUntil: patience,
    strings: strings.en,
    translate: (key: string, values?: object) => (values ? `${key} ${JSON.stringify(values)}` : key),
    userError: UserError.unchecked,
  } as unknown as RunContext<unknown, never>
  return guestPower.run(context as never)
}

test('the job ends with a warning if HA has not started the VM in time', async () => {
  const looks: unknown[] = []
  const outcome = await start(async (look, { timeoutMs }) => {
    looks.push(await look(), timeoutMs)
    return undefined
  })
  expect(looks).toEqual([undefined, 180_000])
  expect(outcome.values).toEqual({ guest: 'VM 100 (web1)', now: 'waiting' })
  expect(outcome.warnings).toEqual([expect.stringMatching(/^late .*"vmid":100/)])
  expect(site().ha.resources.get('vm:100')?.keys.state).toBe('started')
})

test('the card names the node on which HA has started the VM', async () => {
  const outcome = await start(async (look) => {
    expect(await look()).toBeUndefined()
    const guest = site().guests.get(100)!
    guest.node = 'pve2'
    const volumes = harness.sim.cluster.nodes.map((node) => node.local.get('local-lvm')!.volumes)
    volumes[1]!.push(...volumes[0]!.filter(({ vmid }) => vmid === 100))
    site().ha.resources.delete('vm:100')
    await harness.ended(await harness.proxmox.guestPower({ node: 'pve2', kind: 'qemu', vmid: 100 }, 'start'))
    return look()
  })
  expect(outcome).toEqual({
    warnings: [],
    actions: [expect.objectContaining({ line: 'vm screen 100' })],
    values: { guest: 'VM 100 (web1)', now: 'did-start {"node":"pve2"}' },
    fields: [{ name: 'Node', value: 'pve2' }],
  })
})
