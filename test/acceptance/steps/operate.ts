/** The steps on the running VM from the ISO image: two cancels, a migration and a shutdown. */
import { hasButton, hasEnded } from '../admin.ts'
import { claimsSuccess, judge, requireFacts, StepFailure, saysCancelled } from '../verdict.ts'
import { ejectLocalImage, readVm, runsOn, type Stage } from './stage.ts'

const nameVm = ({ mark }: Stage): string => `${mark}-iso`

export async function cancelQuestion(stage: Stage): Promise<void> {
  const { second, home } = stage
  const name = nameVm(stage)

  const stopping = await second.type(`vm stop ${name}`)
  const question = await second.watch(stopping, (card) => hasButton(card, 'confirm'))
  requireFacts({ 'a stop asks first': !hasEnded(question) }, question)

  // The VM runs, so this line would be refused without the stop, and waits for it.
  const starting = await second.type(`vm start ${name}`)
  const waiting = await second.watch(starting, (card) => hasButton(card, 'cancel'))
  requireFacts({ 'the line behind it waits': !hasEnded(waiting) }, waiting)

  const cancelled = await second.cancel(stopping)
  const dropped = await second.watch(starting, hasEnded)

  const vm = await readVm(stage, name)
  requireFacts(
    { 'the VM still runs': runsOn(vm, home), 'the card says cancelled': saysCancelled(cancelled) },
    cancelled,
  )
  requireFacts(
    {
      'the line behind it was not run': dropped.error?.code === 'line-dropped',
      'its card claims no success': !claimsSuccess(dropped),
    },
    dropped,
  )
}

export async function migrate(stage: Stage): Promise<void> {
  const name = nameVm(stage)
  await ejectLocalImage(stage, name)
  const card = await stage.second.carryOut(`vm migrate ${name} ${stage.away}`)

  const vm = await readVm(stage, name)
  const facts = { 'the VM runs on the other node': runsOn(vm, stage.away), 'the VM is unlocked': !vm?.lock }
  judge(card, facts, { 'the new node': vm?.node })
}

/** A small VM migrates in seconds, so a cancel may come too late. The last tries therefore do not wait for Proxmox's task. */
const cancelMoments = ['during the task', 'during the task', 'at once', 'at once', 'at once'] as const

export async function cancelMigration(stage: Stage): Promise<void> {
  for (const [lateCount, moment] of cancelMoments.entries()) {
    if ((await tryToCancel(stage, moment)) === 'too-late') continue
    return stage.note(`Cancelled ${moment}, in try ${lateCount + 1}.`)
  }
  throw new StepFailure(`None of ${cancelMoments.length} cancels stopped its migration.`)
}

/** Either way, the card must say what has happened. */
async function tryToCancel(stage: Stage, moment: (typeof cancelMoments)[number]): Promise<'stopped' | 'too-late'> {
  const { first, witness, home, away } = stage
  const name = nameVm(stage)
  const before = await readVm(stage, name)
  const [source, target] = before?.node === home ? [home, away] : [away, home]
  const isMigrating = async () =>
    (await witness.listRunningTasksOn(source)).some(
      ({ type, id }) => type === 'qmigrate' && Number(id) === before?.vmid,
    )

  const migrating = await first.type(`vm migrate ${name} ${target}`)
  if (moment === 'during the task') await first.watch(migrating, isMigrating)
  const card = await first.cancel(migrating)

  const vm = await readVm(stage, name)
  const atRest = { 'the task has ended': !(await isMigrating()), 'the VM is unlocked': !vm?.lock }
  if (vm?.node === target) {
    judge(card, { ...atRest, 'the VM runs': runsOn(vm, target) }, { 'the new node': target })
    return 'too-late'
  }

  requireFacts(
    { ...atRest, 'the VM runs where it was': runsOn(vm, source), 'the card says cancelled': saysCancelled(card) },
    card,
  )
  return 'stopped'
}

/** Only the program on the image answers the power button, so this proves the boot, and that the VM survived its migration. */
export async function shutDown(stage: Stage): Promise<void> {
  const card = await stage.second.carryOut(`vm shutdown ${nameVm(stage)}`)
  const vm = await readVm(stage, nameVm(stage))
  judge(card, { 'the VM is off': vm?.status === 'stopped' }, { 'the VMID': vm?.vmid })
}
