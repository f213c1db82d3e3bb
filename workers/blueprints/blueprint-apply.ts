/**
 * The worker for `blueprint apply`. A blueprint is a file that describes a cluster's nodes, storages, VMs and HA
 * settings.
 *
 * The command has already turned whatever is missing from the cluster into a list of ordinary jobs ("parts"), such as
 * `cluster-join` or `vm-create`. This job holds the locks of all parts, runs them in order, and stops at the first
 * failure. It skips anything that someone else has created in the meantime.
 *
 * After a crash, each part resumes from its own stored steps, so the finished ones change nothing and the
 * interrupted one continues.
 */
import { z } from 'zod'
import { findVolume } from '../../src/cluster/storage/volumes.ts'
import { UserError } from '../../src/core/errors.ts'
import { interpolateUnchecked } from '../../src/core/language.ts'
import { listLeftoversOfParts } from '../../src/core/parts.ts'
import { defineWorker, type JobRequest, type RunContext, type Worker } from '../../src/core/worker.ts'
import { numbered } from '../../src/features/blueprints/describe.ts'
import type { Job } from '../../src/features/blueprints/step.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'
import cephSetup from '../ceph/ceph-setup.ts'
import clusterCreate from '../cluster/cluster-create.ts'
import clusterJoin from '../cluster/cluster-join.ts'
import vmCreate from '../guests/vm-create.ts'
import haConfig from '../ha/ha-config.ts'
import storageAdd from '../storage/storage-add.ts'
import storageDownload from '../storage/storage-download.ts'
import { text } from './blueprint-apply.text.ts'

/** The workers that a blueprint can use, by name. */
const workers = {
  'ceph-setup': cephSetup,
  'cluster-create': clusterCreate,
  'cluster-join': clusterJoin,
  'ha-config': haConfig,
  'storage-add': storageAdd,
  'storage-download': storageDownload,
  'vm-create': vmCreate,
} as unknown as Record<Job['worker'], Worker>
const workerNames = Object.keys(workers) as Job['worker'][]

const partSchema = z.object({ worker: z.enum(workerNames), title: z.string(), payload: z.unknown() })
type Part = z.output<typeof partSchema>

const payloadSchema = z.object({ name: z.string(), parts: z.array(partSchema).min(1) })
type Context = RunContext<z.output<typeof payloadSchema>, typeof text.en>

const toJobRequest = ({ worker, payload }: Part): JobRequest => workers[worker].job(payload)

export default defineWorker({
  payload: payloadSchema,
  permissions: Object.values(workers).flatMap(({ permissions }) => permissions ?? []),
  parts: (payload) => payload.parts.map(toJobRequest),
  locks: (payload) => [
    ...new Set(payload.parts.map(toJobRequest).flatMap((request) => request.worker.locks(request.payload))),
  ],
  text,
  steps: ['parts'],
  async run(context) {
    const { payload, proxmox, step } = context

    const warnings: string[] = []
    const skipped: Part[] = []
    for (const [index, part] of payload.parts.entries()) {
      const result = await applyPart(context, part, index)
      if (result === 'existed') skipped.push(part)
      else warnings.push(...result.warnings)
    }

    // Each part that ran has verified its own result, which leaves the skipped ones.
    const outcome = { values: { name: payload.name, count: payload.parts.length }, warnings }
    const readBack = await step.verify('parts', () => requireExisting(proxmox, skipped), {
      key: 'read-back',
      soFar: outcome,
    })
    return step.finish(readBack, outcome)
  },
  leftovers: ({ payload, ...rest }) => listLeftoversOfParts(payload.parts.map(toJobRequest), rest),
})

/** Runs a part unless its result already exists, and shows its progress in a field of the card. */
async function applyPart(context: Context, part: Part, index: number): Promise<'existed' | { warnings: string[] }> {
  const { payload, proxmox, job, step, addCardFields, translate } = context
  const n = index + 1
  const show = (value: string) => addCardFields([{ name: numbered(part.title, index), value }])
  async function showUnfinished(error: unknown): Promise<never> {
    await show(translate('unfinished'))
    throw error
  }

  await show(translate('running'))
  // Store this check, so that after a crash we don't mistake the part's half-finished work for someone else's.
  const exists = await step.run('parts', () => existsAlready(proxmox, part), n).catch(showUnfinished)
  if (exists) {
    await show(translate('existed'))
    return 'existed'
  }

  const request = toJobRequest(part)
  const outcome = await step.runPart({ n, of: payload.parts.length }, request).catch(showUnfinished)
  // The worker depends on the payload, so the placeholders in its text can't be checked at compile time.
  const doneText = interpolateUnchecked(request.worker.text[job.language].done, outcome.values)
  // Prefer the part's own title, which it has if its result couldn't be verified.
  await show(outcome.title ?? `${translate('done')}: ${doneText}`)
  return { warnings: outcome.warnings ?? [] }
}

/** @throws UserError if something that one of these parts has created no longer exists */
async function requireExisting(proxmox: Proxmox, parts: readonly Part[]): Promise<'exist'> {
  for (const part of parts) {
    if (!(await existsAlready(proxmox, part))) throw new UserError('not-there-after', { what: part.title })
  }
  return 'exist'
}

/**
 * Returns whether the VM, cluster or downloaded file that this part would create already exists. Returns `false` for
 * the other workers, which check this themselves.
 */
async function existsAlready(proxmox: Proxmox, { worker, payload }: Part): Promise<boolean> {
  const { vmid, name, storage, content, node } = payload as Record<string, string | number>
  switch (worker) {
    case 'vm-create': {
      const { guests } = await proxmox.resources()
      return guests.some((guest) => guest.vmid === vmid && guest.name === name)
    }
    case 'cluster-create': {
      const { cluster } = await proxmox.clusterStatus()
      return cluster?.name === name
    }
    case 'storage-download': {
      const volume = await findVolume(proxmox, String(node), `${storage}:${content}/${name}`)
      return volume !== undefined
    }
    default:
      return false
  }
}
