/**
 * Sequences that once went wrong. A seed would draw other lines as soon as the examples change.
 *
 * A regular run plays those that risk data or quorum, and at least one for each manner. Put any other `inWholeRun`.
 */
import { afterAll, expect, test } from 'vitest'
import { inWholeRun } from '../../sample.ts'
import type { Sequence } from './draw.ts'
import { playSequence } from './play.ts'
import { describeSent, hasSucceeded, isAsking, openSite, Trial } from './trial.ts'

const site = await openSite()
afterAll(() => site.installation.close())

function play(manner: Sequence['manner'], lines: string, afterTicks = 0): ReturnType<typeof playSequence> {
  const candidates = lines.split('; ')
  return playSequence(site, {
    manner,
    candidates,
    length: candidates.length,
    isDangerFirst: false,
    click: { index: 1, afterTicks },
  })
}

const addStorage = 'storage add isos type:nfs server:172.16.1.20 export:/volume1/NASAccess content:iso'

test.for([
  `${addStorage}; vm cdrom web1 isos:iso/debian-12.iso; storage delete isos:iso/ubuntu-24.04.iso`,
  'storage delete NASAccess:iso/ubuntu-24.04.iso; storage remove NASAccess',
  'node drain pve1 local:true; node shutdown pve2',
  'vm set app1 cores:2; vm disk detach app1 scsi0',
  'vm start db1; vm stop db1; vm start db1',
  'vm delsnapshot app1 clean; vm snapshot app1 clean',
  ...inWholeRun(
    'node reboot pve2; vm migrate db1; node drain pve2 local:true',
    'ha group create web pve3 guests:ha1; vm shutdown node:pve3',
    'ha set ha3 state:stopped; ha unrule ha-rule',
    'vm stop ha3; ha migrate ha3 pve2',
    'ha disarm mode:ignore; vm stop ha3',
    'vm stop ha1; ha disarm; vm start ha1; ha arm',
    'ha disarm; ha remove ha1; vm shutdown ha1',
    'ha disarm mode:ignore; ha remove ha1; vm migrate ha1 pve2; vm stop ha1',
    'ha unrule ha-rule; ha together ha1 ha2; ha migrate ha1 pve3; ha migrate ha2 pve1',
    'vm create new1 node:pve3; node network pve3 vmbr1 type:bridge ports:eno2; ha migrate ha1 pve3',
    'storage remove NASAccess; backup schedule web1,db1 sat 22:00 keep:4',
    'ct create new1 ubuntu-24.04 ip:10.0.0.8/24 gateway:10.0.0.1 for:3d; node drain pve1 local:true; ct create new1',
  ),
])('typed ahead, these end as the rules prescribe: %s', async (lines) => {
  expect(await play('typed ahead', lines)).toEqual([])
})

test.for([
  'node drain pve2 local:true; vm create new1 node:pve2',
  ...inWholeRun('vm stop ha1; ha disarm', 'vm stop ha3; ha group set ha-rule nodes:pve3'),
])('a question is confirmed after a colleague has begun, and both end as in some order: %s', async (lines) => {
  expect(await play('at once', lines)).toEqual([])
})

test.for([
  ['vm disk add app1 50G; vm rollback app1 clean; vm delete app1', 20],
  ...inWholeRun(
    ['node reboot pve3; node drain pve3', 8],
    ['vm shutdown 110; ha remove ha1', 1],
    ['vm cdrom web1 debian-12.iso; vm migrate web1 pve2 local:true; ha add web1 anyway:true', 0],
  ),
] as const)('the second question is confirmed late, and all end as in some order: %s', async ([lines, afterTicks]) => {
  expect(await play('at once', lines, afterTicks)).toEqual([])
})

test.for([
  ['answered late', 'vm snapshot app1 safe; vm rollback app1 clean'],
  ['typed ahead', 'backup run db1; vm delete db1'],
  ['at once', 'vm clone db1 new1; vm disk delete db1 unused0'],
] as const)('%s, a precaution goes first although it is typed second: %s', async ([manner, lines]) => {
  const click = { index: 0, afterTicks: 0 }
  const sequence = { manner, candidates: lines.split('; '), length: 2, isDangerFirst: true, click }
  expect(await playSequence(site, sequence)).toEqual([])
})

test.for([
  ['answered late', 'node shutdown pve3; cluster remove pve3 unplugged:yes'],
  ['answered late', 'ceph setup; node shutdown pve3'],
  ...inWholeRun(
    ['answered late', 'drill run pve1 kind:shutdown accept:web1; vm start app1'],
    ['declined late', 'access realm add school type:ad server:dc1.lab.test domain:lab.test; access realm test school'],
    ['pasted', 'ceph setup; vm create new1 storage:ceph'],
    ['pasted', 'cluster shutdown; cluster start'],
  ),
] as const)('%s, the line after a question about the whole cluster ends as it should: %s', async ([manner, lines]) => {
  expect(await play(manner, lines)).toEqual([])
})

test('a migration that is confirmed late goes to the node that its question showed', async () => {
  const lines = 'ct create new1 ubuntu-24.04 start:true; vm migrate new1; vm migrate new1 pve2 local:true'
  expect(await play('answered late', lines)).toEqual([])
})

test.for([
  'vm shutdown web1; vm start web1; vm stop web1',
  ...inWholeRun('vm shutdown web1; vm start web1; vm stop web1; vm migrate web1 pve2'),
])('a line that waits for a question keeps waiting when a later question is answered: %s', async (lines) => {
  expect(await play('answered late', lines)).toEqual([])
})

test.for(['vm snapshot tag:lab name:clean', 'vm snapshot web1 clean'])(
  'a Confirm does not delete the snapshot that `%s` has taken since the question',
  async (line) => {
    expect(await play('answered late', `vm delsnapshot tag:lab name:clean; ${line}`)).toEqual([])
  },
)

test('a line that is confirmed after a drill does not overtake it while the drill waits for a job', async () => {
  const faults = await Trial.run(site, 'watched', async (trial) => {
    const drill = await trial.type('drill run pve1 kind:shutdown accept:web1')
    await trial.follow([drill], () => isAsking(drill))
    await trial.agree(drill)
    await trial.follow([drill], () => isAsking(drill))
    const shutdown = await trial.type('node shutdown pve3')
    await trial.follow([shutdown], () => isAsking(shutdown))

    // The trial only advances the clock for a job that it follows, so the backup is unfinished at both clicks.
    const backup = await trial.type('backup run db1')
    await trial.follow([backup], () => backup.message?.job !== undefined)
    for (const sent of [drill, shutdown]) {
      await trial.agree(sent)
      await trial.follow([sent], () => sent.answeredQuestion === undefined)
    }

    const sent = [backup, drill, shutdown]
    await trial.finish(sent)
    return sent.filter(({ message }) => !hasSucceeded(message!)).map(describeSent)
  })
  expect(faults).toEqual([])
})

test("`ceph setup` that is confirmed during a colleague's reboot waits for the node", async () => {
  const faults = await Trial.run(site, 'watched', async (trial) => {
    const setup = await trial.type('ceph setup')
    await trial.follow([setup], () => isAsking(setup))
    const reboot = await trial.type('node reboot pve3', 'web:luis')
    await trial.follow([reboot], () => isAsking(reboot))
    await trial.agree(reboot)
    await trial.follow([reboot], () => trial.cluster.nodes[2]!.power !== 'on')

    const sent = [reboot, setup]
    await trial.finish(sent)
    return sent.filter(({ message }) => !hasSucceeded(message!)).map(describeSent)
  })
  expect(faults).toEqual([])
})

test.for([
  'backup schedule web1,db1 02:30 keep:3; vm set db1 name:db9',
  'vm suspend web1; vm stop web1; vm start web1',
])('answered late, no confirmed line is refused: %s', async (lines) => {
  expect(await play('answered late', lines)).toEqual([])
})
