/**
 * While the flag `noout` is set, Ceph waits for stopped OSDs and does not rebuild their data elsewhere. The flag has no owner,
 * so a job stores whether it found it set, and removes only its own. Jobs that use it hold the lock `ha`, so they never overlap.
 */
import { isUp } from '../../core/evidence/node-liveness.ts'
import { interpolate, type Language } from '../../core/language.ts'
import { bestEffort, observe } from '../../core/observed.ts'
import type { Permission } from '../../core/permissions.ts'
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import type { Leftover, Outcome, Results, RunContext, WorkerStrings } from '../../core/worker.ts'
import { readPresence } from '../hosts/node-presence.ts'
import { buildFlagChange } from './flags.ts'
import { readCeph } from './read.ts'
import { describeRedundancy, judgeRedundancy } from './redundancy.ts'
import { statusTexts } from './status/texts.ts'

export const nooutPermission: Permission = { path: '/', privileges: ['Sys.Modify'] }

/** `noout` and `redundancy` are the labels of the two steps that a worker lists. */
export const nooutTexts = {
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
}

type Context = Pick<
  RunContext<{ node: string }, { steps: { noout: string; redundancy: string }; done: string }>,
  'payload' | 'proxmox' | 'job' | 'runStep' | 'applyOnce' | 'pollUntil' | 'readStopRequest'
>

/** Who has set the flag. `nobody`: the job stops no OSD. */
export type NooutOwner = 'job' | 'person' | 'nobody'

/** OSDs start within minutes after their node, and then fetch only what was written meanwhile. */
const catchUp = { intervalMs: 2000, timeoutMs: 10 * 60_000 }
/** The monitors hold an election when a node leaves or returns, and answer nothing meanwhile. */
const election = { intervalMs: 2000, timeoutMs: 60_000 }

const isSet = async (proxmox: ProxmoxWriterPort): Promise<boolean> => (await proxmox.cephFlags()).includes('noout')

async function mayBeSet(proxmox: ProxmoxWriterPort): Promise<boolean> {
  const flag = await observe(isSet(proxmox))
  return !flag.isKnown || flag.value
}

/** Sets the flag, once for a job or a part. Its worker needs `cleanUpNoout` and `listNooutLeftovers`. */
export async function setNoout({ payload, proxmox, runStep, applyOnce }: Context): Promise<NooutOwner> {
  const owner = await runStep<NooutOwner>('noout', async () => ((await isSet(proxmox)) ? 'person' : 'job'))
  if (owner === 'person') return owner

  await runStep('noout', async () => payload.node, 3)
  await applyOnce('noout', buildFlagChange(proxmox, 'noout', 'set'), 2)
  return owner
}

/** Once the node is back: waits for whole redundancy, removes the job's own flag, and says how Ceph is now. */
export async function releaseNoout(
  context: Context,
  owner: NooutOwner,
): Promise<Required<Pick<Outcome, 'fields' | 'warnings'>>> {
  if (owner === 'nobody') return { fields: [], warnings: [] }

  const { isWhole, text } = await context.runStep('redundancy', () => waitForRedundancy(context))
  if (owner === 'job') await context.applyOnce('redundancy', buildFlagChange(context.proxmox, 'noout', 'unset'), 2)

  const mayRemain = owner === 'job' && (await context.runStep('redundancy', () => mayBeSet(context.proxmox), 0))
  if (mayRemain) return { fields: [], warnings: [`Ceph: ${text} ${nooutTexts[context.job.language].left}`] }

  const value = `${text} ${nooutTexts[context.job.language][owner]}`
  if (isWhole) return { fields: [{ name: 'Ceph', value }], warnings: [] }
  return { fields: [], warnings: [`Ceph: ${value} \`ceph status\``] }
}

async function waitForRedundancy({
  proxmox,
  job,
  pollUntil,
  readStopRequest,
}: Context): Promise<{ isWhole: boolean; text: string }> {
  let latest = { isWhole: false, text: statusTexts[job.language].redundancy.unknown }
  await pollUntil(async () => {
    const reading = await readCeph(proxmox)
    if (reading.state !== 'running') return undefined
    latest = {
      isWhole: judgeRedundancy(reading.status) === 'whole',
      text: describeRedundancy(reading.status, job.language),
    }
    return latest.isWhole || (await readStopRequest())
  }, catchUp)
  return latest
}

/** The prefix of the steps of the job, or of its part, that may have set the flag and has not removed it. */
function findHoldingPart(results: Results): string | undefined {
  for (const [name, stored] of Object.entries(results)) {
    const part = /^((?:\d+\/)*)noout$/.exec(name)?.[1]
    if (part === undefined || `${part}redundancy#2` in results) continue
    if ((stored as { result: NooutOwner }).result === 'job') return part
  }
  return undefined
}

/** The node for which the flag was set, unless the cluster shows that it is there. */
async function findAbsentNode(proxmox: ProxmoxWriterPort, results: Results, part: string): Promise<string | undefined> {
  const node = (results[`${part}noout#3`] as { result: string } | undefined)?.result
  // A job of an earlier release has not stored its node.
  if (node === undefined) return (await proxmox.clusterStatus()).members.find((member) => !isUp(member))?.name

  return (await readPresence(proxmox, node, results)) === 'present' ? undefined : node
}

/** The `cleanUp` of a worker that sets the flag, itself or in its parts. The flag stays while its node is away. */
export async function cleanUpNoout(
  { proxmox, applyOnce, pollUntil }: Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'applyOnce' | 'pollUntil'>,
  _upids: readonly string[],
  results: Results,
): Promise<void> {
  const part = findHoldingPart(results)
  if (part === undefined || (await findAbsentNode(proxmox, results, part)) !== undefined) return

  await pollUntil(() => isSet(proxmox), election)
  await applyOnce('redundancy', buildFlagChange(proxmox, 'noout', 'unset'), 3)
}

/** A line for the card if the job has left its flag, on purpose or not. */
export async function listNooutLeftovers(
  proxmox: ProxmoxWriterPort,
  results: Results,
  language: Language,
): Promise<Leftover[]> {
  const part = findHoldingPart(results)
  if (part === undefined) return []
  if (!(await mayBeSet(proxmox)))
    return [`${part}noout`, `${part}redundancy`, 'redundancy'].map((undone) => ({ undone }))

  const node = await bestEffort(findAbsentNode(proxmox, results, part), 'the flag is named in any case')
  return [node === undefined ? nooutTexts[language].left : interpolate(nooutTexts[language].kept, { node })]
}
