import { z } from 'zod'
import { findGuest } from '../src/core/find.ts'
import { defineWorker, type RunContext } from '../src/core/worker.ts'
import {
  checkNewGuest,
  chooseVmid,
  describeLeftGuests,
  hasCreatedGuest,
  isCreatedBy,
  listOwnTasks,
  markOf,
  retryTakenVmid,
} from '../src/guests/create-guest.ts'
import { guestTitle, nameKey } from '../src/guests/guest.ts'
import { guestButton, lockGuest, taskType } from '../src/guests/guest-job.ts'
import type { Proxmox, Task } from '../src/proxmox/port.ts'

const Payload = z.object({
  /** VMID of the VM or template to clone. */
  source: z.int().min(100),
  /** Default: qemu. */
  kind: z.enum(['qemu', 'lxc']).optional(),
  name: z.string(),
  /** The node of the clone. */
  node: z.string(),
  full: z.boolean(),
  /** Storage for the disks of a full clone. Absent: each disk stays on the storage of its original. */
  storage: z.string().optional(),
  vmid: z.int().min(100).optional(),
  pool: z.string().optional(),
})
type Payload = z.output<typeof Payload>

/**
 * Clones a guest or template. Proxmox's clone task is filed under the VMID of the source, so several tasks can look alike.
 * After a crash the job recognises its own by the new VMID in the task's log, and a finished clone by the job id in its
 * description.
 */
export default defineWorker({
  payload: Payload,
  needs: [
    { path: '/vms/{vmid}', privileges: ['VM.Clone', 'VM.Allocate'] },
    { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
    { path: '/sdn/zones/{zone}', privileges: ['SDN.Use'], since: 8 },
  ],
  locks: lockGuest,
  hasActed: hasCreatedGuest,
  text: {
    en: {
      steps: { find: 'Find the source', choose: 'Choose a VMID', clone: 'Clone the disks', check: 'Check the new VM' },
      done: '{guest} {created} on {node}',
      words: { qemu: 'created', lxc: 'created' },
    },
    es: {
      steps: {
        find: 'Buscar el origen',
        choose: 'Elegir un VMID',
        clone: 'Clonar los discos',
        check: 'Comprobar la VM nueva',
      },
      done: '{guest} {created} en {node}',
      words: { qemu: 'creada', lxc: 'creado' },
    },
  },
  async run(context) {
    const { payload, proxmox, step, effect, follow, job, say, words } = context
    const { name, node, kind = 'qemu' } = payload
    const from = await step('find', async () => {
      const { guests } = await proxmox.resources()
      return { node: findGuest(guests, String(payload.source), job.cluster).node }
    })
    const source = { node: from.node, kind, vmid: payload.source }
    const choose = async (round: number) => ({
      vmid: (await findStartedClone(context, from.node)) ?? (await chooseVmid(context, payload.vmid, round)),
      node,
    })
    return retryTakenVmid(
      context,
      (round) => step('choose', () => choose(round), round),
      async ({ vmid }, round) => {
        const look = {
          node: from.node,
          types: [taskType(source, 'clone')],
          id: String(payload.source),
          isOurs: (task: { upid: string; running: boolean }) => isMine(context, from.node, vmid, task),
          send: () => proxmox.cloneGuest(source, parameters(payload, from.node, vmid, job.id)),
        }
        await follow('clone', await effect('clone', look, round))
        return step(
          'check',
          async () => {
            await checkNewGuest(context, { node, kind, vmid, name })
            const values = { guest: guestTitle({ kind, vmid, name }), created: say(kind), node }
            return { values, actions: [guestButton('vm start', vmid, words)] }
          },
          round,
        )
      },
    )
  },
  leftovers: describeLeftGuests,
})

const parameters = (payload: Payload, from: string, vmid: number, job: string) => ({
  newid: vmid,
  [nameKey(payload.kind ?? 'qemu')]: payload.name,
  description: markOf(job),
  full: payload.full,
  storage: payload.storage,
  target: payload.node === from ? undefined : payload.node,
  pool: payload.pool,
})

type Context = RunContext<Payload, never>
type CloneContext = Pick<Context, 'payload' | 'proxmox' | 'job' | 'until' | 'claim'>

/** The new VMID according to the log of a clone task: newer versions name it, in older ones only the new disks do. */
async function newVmidIn(proxmox: Proxmox, upid: string, source: number): Promise<number | undefined> {
  const { lines } = await proxmox.taskLog(upid, { start: 0, limit: 50 })
  for (const line of lines) {
    const named = /\bwith ID (\d+)/.exec(line)?.[1]
    if (named !== undefined) return Number(named)
    const volumes = [...line.matchAll(/\b(?:vm|subvol)-(\d+)-/g)].map((match) => Number(match[1]))
    const other = volumes.find((vmid) => vmid !== source)
    if (other !== undefined) return other
  }
  return undefined
}

const clonesOfSource = ({ payload, proxmox, job }: CloneContext, node: string): Promise<Task[]> =>
  listOwnTasks(proxmox, node, {
    typefilter: taskType({ kind: payload.kind ?? 'qemu' }, 'clone'),
    vmid: payload.source,
    // The order carries the time of one node, which says nothing about the clocks of others.
    ...(job.ordered.node === node ? { since: Math.floor(job.ordered.at) } : {}),
  })

/** The VMID of a clone that this job started before Redis lost its state. */
async function findStartedClone(context: CloneContext, from: string): Promise<number | undefined> {
  const { payload, proxmox, job, claim } = context
  if (!job.mayHaveActed) return undefined
  for (const task of await clonesOfSource(context, from)) {
    const vmid = await newVmidOf(context, { upid: task.upid, running: task.endtime === undefined })
    if (vmid === undefined) continue
    if (await isCreatedBy(proxmox, { node: payload.node, kind: payload.kind ?? 'qemu', vmid }, job.id)) return vmid
    // A running clone has no description yet. If another job has claimed the VMID, the clone is that job's.
    if (task.endtime === undefined && (await claim(`vmid:${vmid}`))) return vmid
  }
  return undefined
}

/** The new VMID of a clone task. Waits up to 5 s if the task is running and has logged nothing yet. */
async function newVmidOf({ payload, proxmox, until }: CloneContext, task: { upid: string; running: boolean }) {
  const look = () => newVmidIn(proxmox, task.upid, payload.source)
  return task.running ? until(look, { everyMs: 500, withinMs: 5000 }) : look()
}

/** Whether a clone task of this source creates the VMID that this job has chosen. */
async function isMine(
  context: CloneContext,
  from: string,
  vmid: number,
  { upid, running }: { upid: string; running: boolean },
): Promise<boolean> {
  const { payload, proxmox } = context
  const named = await newVmidOf(context, { upid, running })
  if (named !== undefined) return named === vmid
  const unclear: string[] = []
  for (const task of await clonesOfSource(context, from)) {
    if ((await newVmidIn(proxmox, task.upid, payload.source)) === undefined) unclear.push(task.upid)
  }
  // If only this task has an unclear log, it must be ours. Following a wrong task is better than cloning twice.
  return unclear.length === 1 && unclear[0] === upid
}
