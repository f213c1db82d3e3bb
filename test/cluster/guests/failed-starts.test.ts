/** The VMs ask for more memory than a node has, which only the log of their start says. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { findFailedStarts } from '../../../src/core/evidence/failed-start.ts'
import { readTaskError } from '../../../src/proxmox/tasks/task-error.ts'
import { done, fieldOf, openHaHarness, runJob } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await openHaHarness()
  for (const { keys } of harness.sim.cluster.nodes[0]!.config.guests.values()) keys.memory = '4000000'
})
afterAll(() => harness.close())

const cause = expect.stringContaining('Cannot allocate memory')

test('a reboot fails as soon as its start has, and `down` and `why` give the cause', async () => {
  const { clock } = harness.sim.cluster
  const beganAt = clock.now()
  const addCardFields = vi.fn()
  const reboot = done(harness, 'vm reboot web', 'operator', { addCardFields })
  await expect(reboot).rejects.toMatchObject({ code: 'not-back', raw: cause })
  expect(addCardFields).toHaveBeenCalledWith([{ name: 'State', value: 'stopped' }])
  expect(clock.now() - beganAt).toBeLessThan(60)

  const down = await harness.say('down', 'viewer')
  expect(down).toMatchObject({ title: '1 guest down', state: 'failed' })
  expect(fieldOf(down, 'Why')).toEqual(cause)
  expect(await harness.say('why web', 'viewer')).toMatchObject({ state: 'failed', text: cause })
})

test('a failed start leaves `down` when somebody resolves its incident', async () => {
  const { upid } = findFailedStarts(await harness.proxmox.clusterTasks()).get(100)!
  const incident = { resolved: { by: 'web:ana' }, timeline: [{ event: { upid } }] }
  vi.spyOn(harness.services.incidents, 'list')
    .mockResolvedValueOnce([])
    .mockResolvedValueOnce([incident as never])

  expect((await harness.say('down', 'viewer')).state).toBe('ok')
})

test('a rollback names why the start after it has failed', async () => {
  const { keys } = harness.sim.cluster.nodes[0]!.config.guests.get(102)!
  delete keys.scsi0
  await done(harness, 'vm snapshot mail clean')

  const payload = { vmid: 102, kind: 'qemu', name: 'mail', snapshot: 'clean', start: true }
  const { warnings } = await runJob(harness, {
    id: 'j-1',
    worker: 'snapshot-rollback',
    payload,
    node: 'pve1',
    since: 0,
  })

  expect(warnings).toEqual([cause])
})

test('a start that is left to HA fails with the cause when HA gives up', async () => {
  await harness.proxmox.createHaResource({ sid: 'vm:101' })
  await harness.sim.cluster.clock.advance(60)

  await expect(done(harness, 'vm reboot db')).rejects.toMatchObject({ code: 'ha-start-failed', raw: cause })
})

test.each([
  [
    'start failed: QEMU exited with code 1',
    ['generating cloud-init ISO', 'kvm: warning: old machine'],
    'vm vlans are not allowed on vnet vnet1',
    ['kvm: network script failed with status 512'],
  ],
  [
    "startup for container '100' failed",
    ['hook: one', 'hook: two'],
    'run_buffer: 571 Script exited with status 2',
    ['lxc_create_network_priv: 3427 Failed', 'lxc_spawn: 1843 Failed', '__lxc_start: 2074 Failed'],
  ],
  [
    "hookscript error for 100 on pre-start: command '/hook' failed: exit code 1",
    Array(80).fill('waiting'),
    'no licence',
    [],
  ],
])('"%s" gets its cause from the log', async (exit, before, line, after) => {
  const log = [...before, line, ...after, `TASK ERROR: ${exit}`]
  const taskLog = async (_: string, { start, limit }: { start: number; limit: number }) => ({
    lines: log.slice(start, start + limit),
    total: log.length,
  })

  const error = await readTaskError({ taskLog }, 'UPID', exit)

  expect(error).toContain(line)
  expect(error).not.toMatch(/TASK|warning|cloud-init/)
})
