/** Jobs and blueprints during which Proxmox turns HA groups into rules. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { migrateGroups } from '../../../src/simulator/ha/group-migration.ts'
import { runJob } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness, type Enqueued } from '../../commands/fixtures/harness.ts'
import { inWholeRun } from '../../sample.ts'
import { openUpgradingCluster, setGroups } from './upgrading-cluster.ts'

async function plan(harness: CommandHarness, line: string): Promise<Enqueued> {
  const { state, key, error } = await harness.say(line, 'admin')
  expect(error).toBeUndefined()
  if (state === 'waiting') await harness.click(key, 'confirm', 'admin')
  return harness.enqueued.pop()!
}

test.each(['drain', 'plan of the undrain', 'undrain'])(
  'failback returns although the groups are migrated before the %s',
  async (moment) => {
    const { harness, ha, finishUpgrade } = await openUpgradingCluster('pve1')
    const readFailbacks = async () => (await harness.reader.haResources()).map(({ failback }) => failback)

    const drain = await plan(harness, 'node drain pve1')
    if (moment === 'drain') await finishUpgrade()
    expect((await runJob(harness, drain)).values).toMatchObject({ moved: 3 })
    if (moment === 'plan of the undrain') await finishUpgrade()
    const undrain = await plan(harness, 'node undrain pve1')
    if (moment === 'undrain') await finishUpgrade()
    expect(await readFailbacks()).toEqual([false, false])

    expect((await runJob(harness, undrain)).warnings).toEqual([])
    expect(await readFailbacks()).toEqual([true, false])
    expect(JSON.stringify([...ha.rules])).not.toContain('quorum')
  },
)

test('a blueprint that was met with groups is met with their rules', async () => {
  const { harness, finishUpgrade } = await openUpgradingCluster('pve3')
  const folder = await mkdtemp(join(tmpdir(), 'upgrade-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  harness.blueprints = folder
  const ha = { prefer: { prod: { pve1: 2, pve2: 1 } }, guests: [{ guest: 100, prefer: 'prod' }] }
  await writeFile(join(folder, 'site.yaml'), JSON.stringify({ ha }))

  expect((await harness.say('blueprint apply site', 'admin')).title).toContain('nothing to do')
  await finishUpgrade()
  expect((await harness.say('blueprint apply site', 'admin')).title).toContain('nothing to do')
})

test.each([
  'ha add mail group:calm',
  'ha group set prod pve1:3,pve3 nofailback:true guests:db',
  ...inWholeRun(
    'ha remove web',
    'ha group create fresh pve1 guests:web,db',
    'ha set web group:calm restart:3',
    'ha set db group:none',
    'ha group delete calm',
  ),
])('%s has the same result, before whichever of its requests the groups are migrated', async (line) => {
  const { harness, ha } = await openUpgradingCluster('pve3')
  const job = await plan(harness, line)

  async function run(migratesAt: number): Promise<{ count: number; result: unknown }> {
    const bot = new CommandHarness(harness.sim)
    setGroups(ha)
    let count = 0
    harness.sim.cluster.intercept = ({ path }, carryOut) => {
      if (/ha\/(groups|resources)/.test(path) && count++ === migratesAt) migrateGroups(ha)
      return carryOut()
    }
    await runJob(bot, job).finally(() => bot.closeClients())
    delete harness.sim.cluster.intercept
    migrateGroups(ha)

    const rules = await harness.reader.haRules()
    const result = (await harness.reader.haResources()).map(({ digest, ...resource }) => {
      const rule = rules.find(({ resources }) => resources.includes(resource.sid))
      return [resource, rule?.rule.replace('ha-group-', ''), rule?.nodes, rule?.strict]
    })
    return { count, result }
  }

  const undisturbed = await run(Number.POSITIVE_INFINITY)
  for (const moment of [...Array(undisturbed.count).keys()]) {
    expect((await run(moment)).result, `request ${moment}`).toEqual(undisturbed.result)
  }
})
