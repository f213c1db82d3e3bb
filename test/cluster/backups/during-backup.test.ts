import { afterEach, beforeEach, expect, test } from 'vitest'
import { lockedCodes } from '../../../src/cluster/guests/guest.ts'
import { allRoutes } from '../../../src/simulator/api.ts'
import { dispatch } from '../../../src/simulator/requests/dispatch.ts'
import { loadSchema } from '../../../src/simulator/schema/load.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
beforeEach(async () => {
  harness = await CommandHarness.open({ scenario: 'single', speed: 0 })
  // Each backup then lasts for 40 s.
  for (const volume of host().local.get('local-lvm')!.volumes) Object.assign(volume, { size: 20e9, used: 20e9 })
})
afterEach(() => harness.close())

const host = () => harness.sim.cluster.nodes[0]!
const pass = (seconds: number) => harness.sim.cluster.clock.advance(seconds)
const ask = async (line: string): Promise<string> => JSON.stringify(await harness.say(line))

/** Starts a task, and waits until the cluster's list shows its effect. */
async function begin(path: string, params: Record<string, string> = {}): Promise<void> {
  const sim = harness.sim.cluster
  const api = { sim, schema: loadSchema(sim.pve.version), routes: allRoutes() }
  const call = { method: 'POST', path: `/nodes/pve1/${path}`, credentials: {} } as const
  await dispatch(api, host(), call, { userid: 'root@pam' }, { params, encoding: 'form' })
  await pass(16)
}
const backUp = (vmid: string, mode: string) => begin('vzdump', { vmid, mode, storage: 'NASAccess' })

test.each(['205', '205,201'])('a container that the backup of %s has stopped is no failure', async (vmids) => {
  await backUp(vmids, 'stop')

  const why = await harness.say('why wiki')
  expect(why).toMatchObject({ state: 'info', text: 'The backup stopped it, and will start it again.' })
  for (const line of ['why wiki', 'down', 'status', 'ct show wiki', 'ct list']) {
    const card = await ask(line)
    expect(card).toContain('being backed up')
    expect(card).not.toMatch(/start 205|"state":"(warning|failed)"/)
  }
  expect(await ask('impact pve1')).toContain('wiki')
  expect((await harness.say('ct start wiki')).error).toMatchObject({ code: 'guest-in-backup', hint: 'why 205' })
  expect((await harness.say('ct reboot wiki')).error).toMatchObject({ code: 'guest-in-backup', hint: 'why 205' })
})

test('a container that was off before is not said to start again', async () => {
  await begin('lxc/205/status/stop')
  await backUp('205', 'stop')
  expect((await harness.say('why wiki')).text).toContain('stays off')
})

test('a stopped VM is not starting while it is backed up', async () => {
  await backUp('101', 'snapshot')

  expect(await harness.say('why spare')).toMatchObject({ state: 'info', text: expect.stringContaining('stays off') })
  for (const line of ['why spare', 'down', 'vm show spare', 'vm list running:false']) {
    const card = await ask(line)
    expect(card).toContain('being backed up')
    expect(card).not.toMatch(/starting|start 101/i)
  }
  expect(await ask('vm list running:true')).not.toContain('spare')
  expect(await ask('impact pve1')).not.toContain('spare')
})

test('the lock of a backup that died is stale, also while a job backs up other guests', async () => {
  await begin('lxc/205/status/stop')
  host().config.guests.get(205)!.lock = 'backup'
  await backUp('101,100', 'snapshot')

  const why = await harness.say('why wiki')
  expect(why.text).toContain('pct unlock 205')
  expect(JSON.stringify(why)).not.toMatch(/start 205|being backed up/)
})

test('a VM stays locked for the job that is backing it up', async () => {
  await backUp('101,100', 'snapshot')
  expect(await harness.say('vm unlock spare', 'admin')).toMatchObject({ state: 'refused' })
})

test.each([
  ['io-error', 'vm resume 100'],
  ['internal-error', 'while a task locks it'],
] as const)('%s during a backup stays a fault', async (qmpstatus, advice) => {
  await backUp('100', 'snapshot')
  host().processes.get(100)!.qmpstatus = qmpstatus
  await pass(11)

  expect((await harness.say('down')).state).toBe('failed')
  const why = await ask('why web')
  expect(why).toContain(advice)
  expect(why).not.toContain('start 100')
  expect((await harness.say('vm resume web')).error?.code).not.toBeOneOf([...lockedCodes])
})
