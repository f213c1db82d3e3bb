/**
 * The worker for `blueprint apply`. A blueprint is a file that describes a cluster's nodes, storages, VMs and HA
 * settings.
 *
 * The command has already turned whatever is missing from the cluster into a list of ordinary jobs ("parts"), such as
 * `cluster-join` or `vm-create`. This job holds the locks of all parts, runs them in order as child jobs, and stops at
 * the first failure. It skips anything that someone else has created in the meantime.
 *
 * After a crash, each child job resumes from its own stored steps, so the finished ones change nothing and the
 * interrupted one continues.
 */
import { z } from 'zod'
import { findVolume } from '../../src/cluster/storage/volumes.ts'
import { interpolateUnchecked } from '../../src/core/language.ts'
import { known } from '../../src/core/observed.ts'
import { listLeftoversOfParts } from '../../src/core/parts.ts'
import { defineWorker, type JobRequest, type Outcome, type Worker } from '../../src/core/worker.ts'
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

const toJobRequest = ({ worker, payload }: Part): JobRequest => workers[worker].job(payload)

export default defineWorker({
  payload: z.object({ name: z.string(), parts: z.array(partSchema).min(1) }),
  permissions: Object.values(workers).flatMap(({ permissions }) => permissions ?? []),
  parts: (payload) => payload.parts.map(toJobRequest),
  locks: (payload) => [
    ...new Set(payload.parts.map(toJobRequest).flatMap((request) => request.worker.locks(request.payload))),
  ],
  text,
  steps: ['parts'],
  async run({ payload, proxmox, job, step, addCardFields, translate }) {
    const warnings: string[] = []
    const verifications: Outcome['verified'][] = []
    for (const [i, part] of payload.parts.entries()) {
      const name = numbered(part.title, i)
      await addCardFields([{ name, value: translate('running') }])
      const markUnfinished = async (error: unknown): Promise<never> => {
        await addCardFields([{ name, value: translate('unfinished') }])
        throw error
      }

      // Store this check, so that after a crash we don't mistake the child's half-finished work for someone else's.
      const exists = await step.run('parts', () => existsAlready(proxmox, part), i + 1).catch(markUnfinished)
      if (exists) {
        verifications.push(known({ exists }))
        await addCardFields([{ name, value: translate('existed') }])
        continue
      }

      const request = toJobRequest(part)
      const outcome = await step.runPart({ n: i + 1, of: payload.parts.length }, request).catch(markUnfinished)
      // The worker depends on the payload, so the placeholders in its text can't be checked at compile time.
      const doneText = interpolateUnchecked(request.worker.text[job.language].done, outcome.values)
      // Prefer the part's own title, which it has if its result couldn't be verified.
      await addCardFields([{ name, value: outcome.title ?? `${translate('done')}: ${doneText}` }])
      verifications.push(outcome.verified)
      warnings.push(...(outcome.warnings ?? []))
    }
    return { verified: known(verifications), values: { name: payload.name, count: payload.parts.length }, warnings }
  },
  leftovers: ({ payload, ...rest }) => listLeftoversOfParts(payload.parts.map(toJobRequest), rest),
})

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
