/** The context that each step of the acceptance test receives (`Stage`), and helpers that several steps share. */
import type { Message } from '../../../src/core/message.ts'
import type { Admin } from '../admin.ts'
import { tag } from '../marks.ts'
import type { Plan } from '../plan.ts'
import type { Survey } from '../survey.ts'
import { judge, requireFacts } from '../verdict.ts'
import { type Guest, pathOfGuest, type Witness } from '../witness.ts'

/** What `impact` has predicted for a VM: that it runs on another node during the drill, or that it stays down. */
export type Prediction = { vmid: number } & ({ outcome: 'moves'; node: string } | { outcome: 'down' })

export interface Stage extends Survey {
  plan: Plan
  /** The unique name prefix of everything that this run creates. */
  mark: string
  /** A Proxmox client that is independent of Quorum, for checking results. */
  witness: Witness
  /** `first` and `second` are the two chat users, who approve each other's requests. */
  first: Admin
  second: Admin
  signal: AbortSignal
  /** Filled by the step `impact`, and compared with Proxmox by the drill. */
  predictions: Prediction[]
  enterSecret(handle: string, secret: string): Promise<unknown>
  askForPower(node: string): Promise<void>
  /** Adds a sentence to the step's row in the report. The report is shared, so don't include data from the cluster. */
  note(sentence: string): void
}

export type Vm = Guest & { config: Record<string, string> }

/**
 * Finds a VM by name and loads its configuration. Fails the step if two VMs have that name, because a command must then
 * have run twice.
 */
export async function readVm({ witness }: Stage, name: string): Promise<Vm | undefined> {
  const [vm, ...duplicates] = (await witness.listVms()).filter((guest) => guest.name === name)
  requireFacts({ 'only one VM has the name': duplicates.length === 0 })
  return vm && { ...vm, config: await witness.get(`${pathOfGuest(vm)}/config`) }
}

export const runsOn = (vm: Guest | undefined, node: string): boolean => vm?.node === node && vm.status === 'running'

export const isoVolume = ({ isoStorage, mark }: Stage): string => `${isoStorage?.storage}:iso/${mark}.iso`

export interface NewVm {
  name: string
  node: string
  memoryMib: number
  status: 'running' | 'stopped'
  /** The name of the template to clone. If omitted, the VM is created from the ISO image. */
  template?: string
}

export function writeCreateLine(stage: Stage, { name, node, memoryMib, status, template }: NewVm): string {
  const fromIso = `iso:${stage.mark}.iso disk:${stage.diskStorage?.storage}:1G bridge:${stage.bridge}`
  const source = template ? `template:${template}` : fromIso
  return `vm create ${name} node:${node} ${source} memory:${memoryMib}M tags:${tag} start:${status === 'running'}`
}

/** Fails the step unless the VM exists as specified and the chat card reports that correctly. */
export async function judgeNewVm(stage: Stage, wanted: NewVm, card: Message): Promise<void> {
  const vm = await readVm(stage, wanted.name)
  if (!vm) return judge(card, { 'the VM exists': false })

  const { scsi0 = '', ide2 = '', memory } = vm.config
  const volumes = await stage.witness.listVolumes(vm.node, stage.diskStorage!.storage)
  const facts = {
    'the VM is on its node': vm.node === wanted.node,
    [`the VM is ${wanted.status}`]: vm.status === wanted.status,
    'the VM is unlocked': !vm.lock,
    'the VM has its memory': Number(memory) === wanted.memoryMib,
    'the VM has its tag': vm.tags === tag,
    'the VM has the image in its drive': ide2.startsWith(`${isoVolume(stage)},`),
    'the VM has a disk of its own': volumes.some(
      ({ volid, vmid }) => Number(vmid) === vm.vmid && scsi0.startsWith(`${volid},`),
    ),
  }
  judge(card, facts, { 'the VMID': vm.vmid, 'the node': vm.node })
}

/**
 * Ejects the ISO image if it is on local storage, because it would tie the VM to its node. We first restrict booting to
 * the disk, since the VM would otherwise try to boot from the user's network.
 */
export async function ejectLocalImage(stage: Stage, name: string): Promise<void> {
  if (stage.isoStorage?.shared) return

  const bootOrderCard = await stage.first.carryOut(`vm set ${name} boot:scsi0`)
  judge(bootOrderCard, {
    'the VM boots only from its disk': (await readVm(stage, name))?.config.boot === 'order=scsi0',
  })

  const ejectCard = await stage.first.carryOut(`vm cdrom ${name} eject`)
  judge(ejectCard, { 'the drive is empty': /^none\b/.test((await readVm(stage, name))?.config.ide2 ?? '') })
}
