/** Checks that every diagnosis has a case, follows one of each ending, and plays the commands around HA's moves. */
import { expect, onTestFinished, test } from 'vitest'
import { reasonsEn } from '../../src/cluster/ha/why/texts.ts'
import { visibleText } from '../card-text.ts'
import { casesByReason } from './cases.ts'
import { followAdvice, toPattern } from './follow.ts'
import { haCases } from './ha-cases.ts'
import { addOnTwoNodes } from './refusal-cases.ts'
import { AdviceSite } from './site.ts'
import { startMoveLoop, strandWithoutStorage } from './stranded-cases.ts'

async function open(arrange: (site: AdviceSite) => unknown): Promise<AdviceSite> {
  const site = await AdviceSite.open()
  onTestFinished(() => site.harness.close())
  await arrange(site)
  return site
}

const requestedState = ({ config }: AdviceSite) => config.ha.resources.get('vm:100')?.keys.state
const cause = 'It cannot start on pve1 or leave it, because that node lacks the storage Storage.'

/** Strands the guest, and disables it in HA, with a group that would make HA move it as soon as it is started. */
async function prepareLoop(site: AdviceSite): Promise<void> {
  await strandWithoutStorage(site)
  await site.type('ha set 100 state:disabled')
  await site.prefer('pve2:2,pve3:1')
  await site.pass(15)
}

test('every diagnosis of why has a case', () => {
  expect(Object.keys(casesByReason).sort()).toEqual(Object.keys(reasonsEn).sort())
})

test.for(['stranded-disk', 'move-fails', 'went-down-with-node', 'moving'] as const)('the advice for %s works', (code) =>
  followAdvice(toPattern(reasonsEn[code]), [casesByReason[code]].flat()[0]!),
)

test('HA repeats the move of a stranded VM without a task, and no card calls that normal', async () => {
  const site = await open(startMoveLoop)
  const { uid } = site.service!
  await site.pass(30)

  expect(site.service).toMatchObject({
    state: 'migrate',
    node: 'pve1',
    uid: expect.not.stringMatching(RegExp.escape(uid)),
  })
  expect(site.node('pve1').tasks.filter(({ type }) => type === 'qmigrate')).toEqual([])
  expect(visibleText(await site.say('status'))).toContain('Stopped, but should be running: app (`why 100`)')
  expect((await site.say('vm start 100')).error).toMatchObject({ code: 'is-stranded', commands: ['why 100'] })
  expect((await site.say('vm migrate 100 pve2')).error).toMatchObject({ code: 'migrate-stranded' })
  for (const line of ['why 100', 'why pve1', 'status', 'ha status']) {
    const card = await site.say(line)
    expect(visibleText(card), line).not.toMatch(/Nothing to do|It is migrating|migrating live/)
    expect(card.state, line).toMatch(/warning|failed/)
  }
})

test('ha set ends after the first failed move, and gives the cause', async () => {
  const site = await open(prepareLoop)
  const startedAt = site.sim.clock.now()

  const { outcome } = await site.type('ha set 100 state:started')
  expect(outcome?.warnings?.join()).toContain(cause)
  expect(site.sim.clock.now() - startedAt).toBeLessThan(60)
})

test('vm start fails after the first failed move, and gives the cause', async () => {
  const site = await open(prepareLoop)
  const failure = expect.stringContaining(cause)
  await expect(site.type('vm start 100')).rejects.toMatchObject({ code: 'ha-move-fails', values: { failure } })
})

test('a stop during the loop is not refused as "not running", and names the line that ends the loop', async () => {
  const site = await open(startMoveLoop)
  await expect(site.type('vm stop 100')).rejects.toMatchObject({ code: 'stop-in-failing-move' })

  expect((await site.type('ha set 100 state:stopped')).outcome?.warnings).toEqual([])
  expect(site.service?.state).toBe('stopped')
})

test.for(['stop', 'shutdown'])('vm %s waits for the migration that HA has begun', async (action) => {
  const site = await open(haCases.moving.arrange)
  expect(site.guest.lock).toBe('migrate')

  expect((await site.type(`vm ${action} 100`)).outcome?.warnings).toEqual([])
  expect([site.guest.node, site.process, requestedState(site)]).toEqual(['pve3', undefined, 'stopped'])
})

test('the group that ha add suggests keeps the typed settings, and HA recovers the guest within it', async () => {
  const site = await open(addOnTwoNodes)
  const { error } = await site.say('ha add app restart:3')
  expect(error?.code).toBe('ha-storage')
  for (const line of error!.commands!.slice(0, 2)) expect((await site.type(line)).error).toBeUndefined()
  expect(Number(site.config.ha.resources.get('vm:100')?.keys.max_restart)).toBe(3)

  await site.cut('pve2', 300)
  expect([site.guest.node, site.process?.qmpstatus]).toEqual(['pve3', 'running'])
})

test.for(['freeze', 'ignore'])('ha status counts the running guests while HA is disarmed with %s', async (mode) => {
  const site = await open(async (fresh) => {
    await fresh.addOther(101, 'pve3')
    await fresh.add('ha')
    await fresh.power('stop', 60)
    await fresh.call('POST', '/cluster/ha/status/disarm-ha', { 'resource-mode': mode })
    await fresh.pass(60)
  })
  expect((await site.say('ha status')).title).toContain('1 of 2 guests running')
})
