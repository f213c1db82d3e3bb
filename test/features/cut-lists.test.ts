/** A failure or a danger is found however many newer entries its list has. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { fail } from '../../src/simulator/base/fault.ts'
import { startTask } from '../../src/simulator/system/tasks.ts'
import { visibleText } from '../card-text.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'
import { addSoundVm, makeHealthy } from './health/healthy-cluster.ts'

let harness: CommandHarness
beforeEach(async () => {
  harness = await CommandHarness.open({ speed: 0 })
})
afterEach(() => harness.close())

test("a node's tasks are listed beyond Proxmox's default of 50", async () => {
  const { cluster } = harness.sim
  const start = (type: string) =>
    startTask(cluster, cluster.nodes[0]!, { type, id: '100', user: 'ana@pve' }, (task) => task.sleep(3600))
  start('vzdump')
  await cluster.clock.advance(5)
  for (let i = 0; i < 60; i++) start('vncproxy')

  const tasks = await harness.proxmox.tasks('pve1', { source: 'active' })
  expect(tasks.map(({ type }) => type)).toContain('vzdump')
})

/** Runs a backup job on pve1 that fails for one guest. */
async function failBackupJob(vmid: number): Promise<void> {
  const { cluster } = harness.sim
  startTask(cluster, cluster.nodes[0]!, { type: 'vzdump', id: '', user: 'root@pam' }, (task) => {
    task.log(`ERROR: Backup of VM ${vmid} failed - no space left on device`)
    throw fail('job errors')
  })
  await cluster.clock.advance(5)
}

test("`health` finds a guest's failed backup behind newer failed jobs, or says that it has not read them all", async () => {
  const { cluster } = harness.sim
  makeHealthy(cluster)
  for (const vmid of [101, 102]) addSoundVm(cluster, vmid)
  await failBackupJob(101)

  for (let i = 0; i < 7; i++) await failBackupJob(102)
  expect(visibleText(await harness.say('health backups'))).toContain('app101')

  for (let i = 0; i < 30; i++) await failBackupJob(102)
  expect(visibleText(await harness.say('health backups'))).toContain('the older logs were not read')
})

test('`incident list` shows an open incident before resolved ones, and counts those that it has no row for', async () => {
  for (const id of ['i-a', 'i-b', 'i-c']) harness.incidents.begin(id, { kind: 'node.lost', node: 'pve1' })
  expect(await harness.say('incident list most:2')).toMatchObject({
    title: 'Incidents: 3',
    text: 'Open incidents shown: the newest 2 of 3.',
  })

  for (const id of ['i-a', 'i-b']) await harness.incidents.act(id, { kind: 'resolve', by: 'web:ana' })
  const { columns, rows } = (await harness.say('incident list all:true most:2')).table!
  expect(rows.map((row) => row[columns.indexOf('Id')])).toEqual(['i-a', 'i-c'])
})
