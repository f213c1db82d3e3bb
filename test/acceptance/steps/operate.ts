/**
 * The acceptance test's steps that operate on the running VM that was created from the ISO image: cancelling a
 * confirmation prompt, migrating, cancelling a migration, and shutting down.
 */
import { hasButton, hasEnded } from '../admin.ts'
import { claimsSuccess, judge, requireFacts, StepFailure, saysCancelled } from '../verdict.ts'
import { ejectLocalImage, readVm, runsOn, type Stage } from './stage.ts'

const nameVm = ({ mark }: Stage): string => `${mark}-iso`

/** Cancels a `vm stop` at its confirmation prompt, and checks that a `vm start` waiting for it is dropped too. */
export async function cancelQuestion(stage: Stage): Promise<void> {
  const { second, home } = stage
  const name = nameVm(stage)

  const stopCardId = await second.type(`vm stop ${name}`)
  const question = await second.watch(stopCardId, (card) => hasButton(card, 'confirm'))
  requireFacts({ 'a stop asks first': !hasEnded(question) }, question)

  // The VM is running, so `vm start` only makes sense after the pending stop. Quorum should make it wait.
  const startCardId = await second.type(`vm start ${name}`)
  const waiting = await second.watch(startCardId, (card) => hasButton(card, 'cancel'))
  requireFacts({ 'the line behind it waits': !hasEnded(waiting) }, waiting)

  const cancelled = await second.cancel(stopCardId)
  const dropped = await second.watch(startCardId, hasEnded)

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

/**
 * When to press Cancel in each attempt. A small VM migrates in seconds, so a cancellation can come too late. The later
 * attempts therefore don't wait for Proxmox's task to appear.
 */
const cancelMoments = ['during the task', 'during the task', 'at once', 'at once', 'at once'] as const

export async function cancelMigration(stage: Stage): Promise<void> {
  for (const [attempt, moment] of cancelMoments.entries()) {
    if ((await tryToCancel(stage, moment)) === 'too-late') continue
    return stage.note(`Cancelled ${moment}, in try ${attempt + 1}.`)
  }
  throw new StepFailure(`None of ${cancelMoments.length} cancels stopped its migration.`)
}

/**
 * Starts a migration and cancels it. Whether or not that is in time, the chat card must report what really happened.
 */
async function tryToCancel(stage: Stage, moment: (typeof cancelMoments)[number]): Promise<'stopped' | 'too-late'> {
  const { first, witness, home, away } = stage
  const name = nameVm(stage)
  const before = await readVm(stage, name)
  const [source, target] = before?.node === home ? [home, away] : [away, home]
  const findTask = async () =>
    (await witness.listRunningTasksOn(source)).find(
      ({ type, id }) => type === 'qmigrate' && Number(id) === before?.vmid,
    )
  // Until it starts the VM on the target, Proxmox makes queries whose errors it ignores, and it ignores a stop that
  // interrupts one of them too. It then kills the task after 5 seconds, and only root can remove the VM's lock.
  const isReadyToStop = async () => {
    const task = await findTask()
    return task !== undefined && (await witness.readTaskLog(source, task)).includes('on remote node')
  }

  const cardId = await first.type(`vm migrate ${name} ${target}`)
  if (moment === 'during the task') await first.watch(cardId, isReadyToStop)
  const card = await first.cancel(cardId)

  const vm = await readVm(stage, name)
  const idleFacts = { 'the task has ended': !(await findTask()), 'the VM is unlocked': !vm?.lock }
  if (vm?.node === target) {
    judge(card, { ...idleFacts, 'the VM runs': runsOn(vm, target) }, { 'the new node': target })
    return 'too-late'
  }

  requireFacts(
    { ...idleFacts, 'the VM runs where it was': runsOn(vm, source), 'the card says cancelled': saysCancelled(card) },
    card,
  )
  return 'stopped'
}

/**
 * Shuts the VM down cleanly. Only the program on our boot image reacts to the power button, so success also proves that
 * the VM booted and survived its migration.
 */
export async function shutDown(stage: Stage): Promise<void> {
  const card = await stage.second.carryOut(`vm shutdown ${nameVm(stage)}`)
  const vm = await readVm(stage, nameVm(stage))
  judge(card, { 'the VM is off': vm?.status === 'stopped' }, { 'the VMID': vm?.vmid })
}
