/** The steps on the running VM from the ISO image: two cancels, a migration and a shutdown. */
import { hasButton, hasEnded } from '../admin.ts'
import { claimsSuccess, judge, requireFacts, saysCancelled } from '../verdict.ts'
import { ejectLocalImage, readVm, runsOn, type Stage } from './stage.ts'

const nameVm = ({ mark }: Stage): string => `${mark}-iso`

export async function cancelQuestion(stage: Stage): Promise<void> {
  const { second, home } = stage
  const name = nameVm(stage)

  const stopping = await second.type(`vm stop ${name}`)
  const question = await second.watch(stopping, (card) => hasButton(card, 'confirm'))
  requireFacts({ 'a stop asks first': !hasEnded(question) }, question)

  const changing = await second.type(`vm set ${name} cores:2`)
  const cancelled = await second.cancel(stopping)
  const dropped = await second.watch(changing, hasEnded)

  const vm = await readVm(stage, name)
  requireFacts(
    { 'the VM still runs': runsOn(vm, home), 'the card says cancelled': saysCancelled(cancelled) },
    cancelled,
  )
  requireFacts(
    {
      'the line behind it was not run': Number(vm?.config.cores) === 1,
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

/** A small VM migrates in seconds, so the cancel may come too late. The card must say which has happened. */
export async function cancelMigration(stage: Stage): Promise<void> {
  const { first, witness, home, away } = stage
  const name = nameVm(stage)
  const vmid = String((await readVm(stage, name))?.vmid)
  const isMigrating = async () =>
    (await witness.listRunningTasks()).some(({ type, id }) => type === 'qmigrate' && id === vmid)

  const migrating = await first.type(`vm migrate ${name} ${home}`)
  await first.watch(migrating, isMigrating)
  const card = await first.cancel(migrating)

  const vm = await readVm(stage, name)
  const isAtRest = { 'the task has ended': !(await isMigrating()), 'the VM is unlocked': !vm?.lock }
  if (vm?.node === home) {
    stage.note('The cancel came too late.')
    return judge(card, { ...isAtRest, 'the VM runs': runsOn(vm, home) }, { 'the new node': home })
  }

  stage.note('The cancel came in time.')
  requireFacts(
    { ...isAtRest, 'the VM runs where it was': runsOn(vm, away), 'the card says cancelled': saysCancelled(card) },
    card,
  )
}

/** Only the program on the image answers the power button, so this proves the boot, and that the VM survived its migration. */
export async function shutDown(stage: Stage): Promise<void> {
  const card = await stage.second.carryOut(`vm shutdown ${nameVm(stage)}`)
  const vm = await readVm(stage, nameVm(stage))
  judge(card, { 'the VM is off': vm?.status === 'stopped' }, { 'the VMID': vm?.vmid })
}
