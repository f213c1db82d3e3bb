/**
 * Sets Ceph's flag `noout` while a job takes a node down, and clears it afterwards.
 *
 * Ceph normally rebuilds the data of a stopped OSD (a disk's daemon) on other disks. `noout` makes it wait instead. The
 * flag is global and has no owner, so the job stores who set it. For example, `node reboot pve2` leaves the flag alone
 * if an admin had set it before. The jobs that call `setNoout` hold the lock `ha`, so they do not overlap.
 * `cluster shutdown` sets the flag by itself.
 *
 * After a crash the job reads the stored owner, not the flag, so it never mistakes its own flag for the admin's.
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

/** `noout` and `redundancy` are the labels of the two steps that a worker lists. */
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
  'payload' | 'proxmox' | 'job' | 'runStep' | 'applyOnce' | 'pollUntil' | 'readStopRequest'
>

/** Who has set the flag. `nobody`: the job stops no OSD. */
export type NooutOwner = 'job' | 'person' | 'nobody'

/** OSDs start within minutes after their node, and then fetch only what was written meanwhile. */
const recoveryPolling = { intervalMs: 2000, timeoutMs: 10 * 60_000 }
/** The monitors hold an election when a node leaves or returns, and answer nothing meanwhile. */
const electionPolling = { intervalMs: 2000, timeoutMs: 60_000 }

/** Each step name covers several stored results. Running jobs have stored these numbers, so they must not change. */
const iterations = { setFlag: 2, clearFlag: 2, recheckFlag: 0, clearFlagAfterFailure: 3 }
const findOwner = defineStep('noout').returning<NooutOwner>()
const rememberNode = defineStep('noout', 3).returning<string>()

const isFlagSet = async (proxmox: ProxmoxWriterPort): Promise<boolean> => (await proxmox.cephFlags()).includes('noout')

async function mayFlagBeSet(proxmox: ProxmoxWriterPort): Promise<boolean> {
  const flag = await observe(isFlagSet(proxmox))
  return !flag.isKnown || flag.value
}

/** Call this before the node goes down. The worker must also use `cleanUpNoout` and `listNooutLeftovers`. */
export async function setNoout({ payload, proxmox, runStep, applyOnce }: Context): Promise<NooutOwner> {
  const owner = await runStep(findOwner, async () => ((await isFlagSet(proxmox)) ? 'person' : 'job'))
  if (owner === 'person') return owner

  await runStep(rememberNode, async () => payload.node)
  await applyOnce('noout', buildFlagChange(proxmox, 'noout', 'set'), iterations.setFlag)
  return owner
}

/** Call this when the node is back. It waits for Ceph to recover, clears the job's own flag, and reports Ceph's state. */
export async function releaseNoout(
  context: Context,
  owner: NooutOwner,
): Promise<Required<Pick<Outcome, 'fields' | 'warnings'>>> {
  if (owner === 'nobody') return { fields: [], warnings: [] }

  const { isWhole, text } = await context.runStep('redundancy', () => waitForRedundancy(context))
  const clearFlag = buildFlagChange(context.proxmox, 'noout', 'unset')
  if (owner === 'job') await context.applyOnce('redundancy', { ...clearFlag, tidiesUp: true }, iterations.clearFlag)

  const mayRemain =
    owner === 'job' &&
    (await context.runStep('redundancy', () => mayFlagBeSet(context.proxmox), iterations.recheckFlag))
  if (mayRemain) return { fields: [], warnings: [`Ceph: ${text} ${nooutTexts[context.job.language].left}`] }

  const summary = `${text} ${nooutTexts[context.job.language][owner]}`
  if (isWhole) return { fields: [{ name: 'Ceph', value: summary }], warnings: [] }
  return { fields: [], warnings: [`Ceph: ${summary} \`ceph status\``] }
}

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

/** Finds the job or child job that may have set the flag and has not cleared it. `node update` has a child for each reboot. */
function findFlagHolder(results: StoredSteps): StoredSteps | undefined {
  return results.listJobs().find((job) => job.get(findOwner) === 'job' && !job.has('redundancy', iterations.clearFlag))
}

/** Returns whether the job with these steps has set the flag itself and has yet to clear it. */
export const holdsNoout = (results: StoredSteps): boolean => findFlagHolder(results) !== undefined

/** The node for which the flag was set, unless the cluster shows that it is there. */
async function findAbsentNode(
  proxmox: ProxmoxWriterPort,
  results: StoredSteps,
  holder: StoredSteps,
): Promise<string | undefined> {
  const node = holder.get(rememberNode)
  // A job of an earlier release has not stored its node.
  if (node === undefined) return (await proxmox.clusterStatus()).members.find((member) => !isUp(member))?.name

  return (await readPresence(proxmox, node, results)) === 'present' ? undefined : node
}

/** The `cleanUp` of a worker that sets the flag, itself or in its parts. The flag stays while its node is away. */
export async function cleanUpNoout(
  { proxmox, applyOnce, pollUntil }: Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'applyOnce' | 'pollUntil'>,
  _upids: readonly string[],
  results: StoredSteps,
): Promise<void> {
  const holder = findFlagHolder(results)
  if (!holder || (await findAbsentNode(proxmox, results, holder)) !== undefined) return

  // Any answer, true or false, shows that the election is over.
  await pollUntil(() => isFlagSet(proxmox), electionPolling)
  await applyOnce('redundancy', buildFlagChange(proxmox, 'noout', 'unset'), iterations.clearFlagAfterFailure)
}

/** A line for the card if the job has left its flag, on purpose or not. */
export async function listNooutLeftovers(
  proxmox: ProxmoxWriterPort,
  results: StoredSteps,
  language: Language,
): Promise<Leftover[]> {
  const holder = findFlagHolder(results)
  if (!holder) return []
  if (!(await mayFlagBeSet(proxmox)))
    return [`${holder.prefix}noout`, `${holder.prefix}redundancy`, 'redundancy'].map((undone) => ({ undone }))

  const node = await bestEffort(findAbsentNode(proxmox, results, holder), 'the flag is named in any case')
  return [node === undefined ? nooutTexts[language].left : interpolate(nooutTexts[language].kept, { node })]
}
