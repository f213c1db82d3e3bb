/**
 * Sets Ceph's `noout` flag while a job takes a node down, and clears it afterwards.
 *
 * Ceph normally rebuilds a stopped OSD's data on other disks, and `noout` makes it wait instead. The flag is global and
 * Ceph doesn't record who set it, so the job stores that itself. For example, `node reboot pve2` leaves the flag alone
 * if an admin had already set it. Jobs that call `setNoout` hold the `ha` lock, so they never overlap.
 * `cluster shutdown` has its own code for setting the flag.
 *
 * After a crash, the job uses the stored owner instead of checking the flag again, so it can't mistake its own flag for
 * the admin's.
 */

import { isUp } from '../../core/evidence/node-liveness.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { bestEffort, observe } from '../../core/observed.ts'
import type { Permission } from '../../core/permissions.ts'
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import { defineStep, type StoredSteps } from '../../core/steps.ts'
import type { Leftover, Outcome, RunContext, WorkerStrings } from '../../core/worker.ts'
import { readPresence } from '../hosts/node-presence.ts'
import { buildFlagChange } from './flags.ts'
import { readCeph } from './read.ts'
import { describeRedundancy, judgeRedundancy } from './redundancy.ts'
import { cephStatusTexts } from './status/texts.ts'

export const nooutPermission: Permission = { path: '/', privileges: ['Sys.Modify'] }

/** Messages about the flag. `noout` and `redundancy` are the labels of the two steps in the worker's step list. */
export const nooutTexts = defineTexts({
  en: {
    noout: 'Set the Ceph flag noout',
    redundancy: 'Wait for Ceph and remove noout',
    job: 'The flag noout was set meanwhile, and is removed.',
    person: 'The flag noout was set before, so it stays.',
    left: 'The Ceph flag noout may still be set. To remove it, run on a node: `pvesh set /cluster/ceph/flags/noout --value 0`',
    kept: 'The Ceph flag noout stays set, so that Ceph does not rebuild the data of {node} while it is away. Nothing removes it by itself. Once the node is back, or if it will stay away, run on a node: `pvesh set /cluster/ceph/flags/noout --value 0`',
  },
  es: {
    noout: 'Activar el indicador noout de Ceph',
    redundancy: 'Esperar a Ceph y quitar noout',
    job: 'El indicador noout estuvo activo mientras tanto y ya se quitó.',
    person: 'El indicador noout ya estaba activo, así que se queda.',
    left: 'El indicador noout de Ceph puede seguir activo. Para quitarlo, ejecuta en un nodo: `pvesh set /cluster/ceph/flags/noout --value 0`',
    kept: 'El indicador noout de Ceph sigue activo, para que Ceph no reconstruya los datos de {node} mientras no está. No se quita solo. Cuando el nodo vuelva, o si no va a volver, ejecuta en un nodo: `pvesh set /cluster/ceph/flags/noout --value 0`',
  },
})

type Context = Pick<
  RunContext<{ node: string }, { steps: { noout: string; redundancy: string }; done: string }>,
  'payload' | 'proxmox' | 'job' | 'step' | 'pollUntil' | 'readStopRequest'
>

/** Who set the flag: this job, or an admin beforehand (`person`). It is `nobody` if the job doesn't stop any OSD. */
export type NooutOwner = 'job' | 'person' | 'nobody'

/**
 * How long to wait for Ceph to recover. OSDs start within minutes of their node and only fetch the writes they missed.
 */
const recoveryPolling = { intervalMs: 2000, timeoutMs: 10 * 60_000 }
/**
 * How long to wait for the monitors. They hold an election when a node leaves or returns, and don't respond during it.
 */
const electionPolling = { intervalMs: 2000, timeoutMs: 60_000 }

/** The keys of the steps that write the flag. Running jobs have recorded their requests under these numbers. */
const writeKeys = { setFlag: 2, clearFlag: 2, clearFlagAfterFailure: 3 }
/** The stored result that says who set the flag. */
const findOwner = defineStep('noout').returning<NooutOwner>()
/** The stored name of the node that the flag was set for, which the cleanup after a failure needs. */
const rememberNode = defineStep('noout', 'node').returning<string>()

const isFlagSet = async (proxmox: ProxmoxWriterPort): Promise<boolean> => (await proxmox.cephFlags()).includes('noout')

/** Returns true if the flag is set or can't be read. */
async function mayFlagBeSet(proxmox: ProxmoxWriterPort): Promise<boolean> {
  const flag = await observe(isFlagSet(proxmox))
  return !flag.isKnown || flag.value
}

/**
 * Sets the flag unless it is already set, and returns its owner. Call this before the node goes down. The worker must
 * also use `cleanUpNoout` and `listNooutLeftovers`.
 */
export async function setNoout({ payload, proxmox, step }: Context): Promise<NooutOwner> {
  const owner = await step.run(findOwner, async () => ((await isFlagSet(proxmox)) ? 'person' : 'job'))
  if (owner === 'person') return owner

  await step.run(rememberNode, async () => payload.node)
  await step.change('noout', buildFlagChange(proxmox, 'noout', 'set'), writeKeys.setFlag)
  return owner
}

/**
 * Waits for Ceph to recover, clears the flag if this job set it, and returns Ceph's state for the job's card. Call this
 * once the node is back.
 */
export async function releaseNoout(
  context: Context,
  owner: NooutOwner,
): Promise<Required<Pick<Outcome, 'fields' | 'warnings'>>> {
  if (owner === 'nobody') return { fields: [], warnings: [] }

  const { isWhole, text } = await context.step.run('redundancy', () => waitForRedundancy(context))
  const clearFlag = buildFlagChange(context.proxmox, 'noout', 'unset')
  // `tidiesUp` sends the request even if the job has been cancelled. Then read the flag back, and warn if it may
  // remain.
  if (owner === 'job') await context.step.change('redundancy', { ...clearFlag, tidiesUp: true }, writeKeys.clearFlag)

  const mayRemain =
    owner === 'job' && (await context.step.run('redundancy', () => mayFlagBeSet(context.proxmox), 'read-back'))
  if (mayRemain) return { fields: [], warnings: [`Ceph: ${text} ${nooutTexts[context.job.language].left}`] }

  const summary = `${text} ${nooutTexts[context.job.language][owner]}`
  if (isWhole) return { fields: [{ name: 'Ceph', value: summary }], warnings: [] }
  return { fields: [], warnings: [`Ceph: ${summary} \`ceph status\``] }
}

/** Polls until all data has all its copies, the job is asked to stop, or time runs out. Returns the last state seen. */
async function waitForRedundancy({
  proxmox,
  job,
  pollUntil,
  readStopRequest,
}: Context): Promise<{ isWhole: boolean; text: string }> {
  let latest = { isWhole: false, text: cephStatusTexts[job.language].redundancy.unknown }
  await pollUntil(async () => {
    const reading = await readCeph(proxmox)
    if (reading.state !== 'running') return undefined
    latest = {
      isWhole: judgeRedundancy(reading.status) === 'whole',
      text: describeRedundancy(reading.status, job.language),
    }
    return latest.isWhole || (await readStopRequest())
  }, recoveryPolling)
  return latest
}

/**
 * Finds the job or child job that may have set the flag and hasn't cleared it. `node update` has a child per reboot.
 */
function findFlagHolder(results: StoredSteps): StoredSteps | undefined {
  return results.listJobs().find((job) => job.get(findOwner) === 'job' && !job.has('redundancy', writeKeys.clearFlag))
}

/** Returns whether the job with these steps has set the flag and not yet cleared it. */
export const holdsNoout = (results: StoredSteps): boolean => findFlagHolder(results) !== undefined

/** Returns the node that the flag was set for, or `undefined` if the cluster shows that it is up. */
async function findAbsentNode(
  proxmox: ProxmoxWriterPort,
  results: StoredSteps,
  holder: StoredSteps,
): Promise<string | undefined> {
  const node = holder.get(rememberNode)
  // Jobs started by an earlier release didn't store their node, so use any node that isn't up.
  if (node === undefined) return (await proxmox.clusterStatus()).members.find((member) => !isUp(member))?.name

  return (await readPresence(proxmox, node, results)) === 'present' ? undefined : node
}

/**
 * Clears the flag after a failure, unless the node is still down. Use it as the `cleanUp` of any worker that sets the
 * flag, directly or in a child job.
 */
export async function cleanUpNoout(
  { proxmox, step, pollUntil }: Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'step' | 'pollUntil'>,
  _upids: readonly string[],
  results: StoredSteps,
): Promise<void> {
  const holder = findFlagHolder(results)
  if (!holder || (await findAbsentNode(proxmox, results, holder)) !== undefined) return

  // Wait for the monitors' election to finish. Any response, true or false, shows that it has.
  await pollUntil(() => isFlagSet(proxmox), electionPolling)
  await step.change('redundancy', buildFlagChange(proxmox, 'noout', 'unset'), writeKeys.clearFlagAfterFailure)
}

/**
 * Returns a note for a failed job's card if the job left the flag set, deliberately or not. If the flag turns out to be
 * cleared, marks the job's flag changes as undone instead.
 */
export async function listNooutLeftovers(
  proxmox: ProxmoxWriterPort,
  results: StoredSteps,
  language: Language,
): Promise<Leftover[]> {
  const holder = findFlagHolder(results)
  if (!holder) return []
  // `{ undone }` names a step whose write the card can leave out. `holder.prefix` is like `2/` for a child job.
  if (!(await mayFlagBeSet(proxmox)))
    return [`${holder.prefix}noout`, `${holder.prefix}redundancy`, 'redundancy'].map((undone) => ({ undone }))

  const node = await bestEffort(findAbsentNode(proxmox, results, holder), 'the flag is named in any case')
  return [node === undefined ? nooutTexts[language].left : interpolate(nooutTexts[language].kept, { node })]
}
