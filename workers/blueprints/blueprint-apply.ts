/**
 * Applies a blueprint, which is a file that describes a cluster: its nodes, storages, VMs and HA settings.
 *
 * The command has turned what is missing into a list of ordinary jobs, such as `cluster-join` or `vm-create`. This job
 * holds the locks of all of them, runs them in order as child jobs, and stops at the first that fails. It skips what
 * somebody has created since the plan.
 *
 * After a crash every child runs again from its own stored steps, so the finished ones change nothing and the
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

const part = z.object({ worker: z.enum(workerNames), title: z.string(), payload: z.unknown() })
type Part = z.output<typeof part>

const toJobRequest = ({ worker, payload }: Part): JobRequest => workers[worker].job(payload)

export default defineWorker({
  payload: z.object({ name: z.string(), parts: z.array(part).min(1) }),
  permissions: Object.values(workers).flatMap(({ permissions }) => permissions ?? []),
  parts: (payload) => payload.parts.map(toJobRequest),
  locks: (payload) => [
    ...new Set(payload.parts.map(toJobRequest).flatMap((request) => request.worker.locks(request.payload))),
  ],
  text: {
    en: {
      steps: { parts: 'Apply the steps' },
      done: 'Blueprint {name} applied: {count} steps',
      strings: { running: 'running', done: 'done', existed: 'already done', unfinished: 'not finished' },
    },
    es: {
      steps: { parts: 'Aplicar los pasos' },
      done: 'Plano {name} aplicado: {count} pasos',
      strings: { running: 'en curso', done: 'hecho', existed: 'ya estaba hecho', unfinished: 'sin terminar' },
    },
  },
  async run({ payload, proxmox, job, runStep, runChild, addCardFields, translate }) {
    const warnings: string[] = []
    const readings: Outcome['verified'][] = []
    for (const [i, current] of payload.parts.entries()) {
      const name = numbered(current.title, i)
      await addCardFields([{ name, value: translate('running') }])
      const markUnfinished = async (error: unknown): Promise<never> => {
        await addCardFields([{ name, value: translate('unfinished') }])
        throw error
      }

      // The answer is stored, so that after a crash the child's own half-done work does not count as existing.
      const exists = await runStep('parts', () => existsAlready(proxmox, current), i + 1).catch(markUnfinished)
      if (exists) {
        readings.push(known({ exists }))
        await addCardFields([{ name, value: translate('existed') }])
        continue
      }

      const request = toJobRequest(current)
      const outcome = await runChild({ n: i + 1, of: payload.parts.length }, request).catch(markUnfinished)
      // The payload chooses the worker, so its text is only known at run time.
      const done = interpolateUnchecked(request.worker.text[job.language].done, outcome.values)
      // A part whose result is unknown has a title that says so.
      await addCardFields([{ name, value: outcome.title ?? `${translate('done')}: ${done}` }])
      readings.push(outcome.verified)
      warnings.push(...(outcome.warnings ?? []))
    }
    return { verified: known(readings), values: { name: payload.name, count: payload.parts.length }, warnings }
  },
  leftovers: ({ payload, ...rest }) => listLeftoversOfParts(payload.parts.map(toJobRequest), rest),
})

/** Whether somebody has created the same in the meantime. Other workers check this on their own. */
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
