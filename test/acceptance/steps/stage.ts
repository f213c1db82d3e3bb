/** What a step has at hand, and the commands and readings that several steps share. */
import type { Message } from '../../../src/core/message.ts'
import type { Admin } from '../admin.ts'
import { tag } from '../marks.ts'
import type { Plan } from '../plan.ts'
import type { Survey } from '../survey.ts'
import { judge, requireFacts } from '../verdict.ts'
import { type Guest, pathOfGuest, type Witness } from '../witness.ts'

export interface Stage extends Survey {
  plan: Plan
  mark: string
  witness: Witness
  first: Admin
  second: Admin
  signal: AbortSignal
  enterSecret(handle: string, secret: string): Promise<unknown>
  askForPower(node: string): Promise<void>
  /** Adds a sentence to the step's row of the report. It must not quote the cluster. */
  note(sentence: string): void
}

export type Vm = Guest & { config: Record<string, string> }

/** Fails the step if two VMs have the name, since a command was then carried out twice. */
export async function readVm({ witness }: Stage, name: string): Promise<Vm | undefined> {
  const [vm, ...namesakes] = (await witness.listVms()).filter((guest) => guest.name === name)
  requireFacts({ 'only one VM has the name': namesakes.length === 0 })
  return vm && { ...vm, config: await witness.get(`${pathOfGuest(vm)}/config`) }
}

export const runsOn = (vm: Guest | undefined, node: string): boolean => vm?.node === node && vm.status === 'running'

export const isoVolume = ({ isoStorage, mark }: Stage): string => `${isoStorage?.storage}:iso/${mark}.iso`

export interface NewVm {
  name: string
  node: string
  memoryMib: number
  status: 'running' | 'stopped'
  /** Without it, the VM is made from the ISO image. */
  template?: string
}

export function writeCreateLine(stage: Stage, { name, node, memoryMib, status, template }: NewVm): string {
  const fromIso = `iso:${stage.mark}.iso disk:${stage.diskStorage?.storage}:1G bridge:${stage.bridge}`
  const source = template ? `template:${template}` : fromIso
  return `vm create ${name} node:${node} ${source} memory:${memoryMib}M tags:${tag} start:${status === 'running'}`
}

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

/** A local image ties a VM to its node. Without the image, the VM would next try to boot from the user's network. */
export async function ejectLocalImage(stage: Stage, name: string): Promise<void> {
  if (stage.isoStorage?.shared) return

  const ordered = await stage.first.carryOut(`vm set ${name} boot:scsi0`)
  judge(ordered, { 'the VM boots only from its disk': (await readVm(stage, name))?.config.boot === 'order=scsi0' })

  const ejected = await stage.first.carryOut(`vm cdrom ${name} eject`)
  judge(ejected, { 'the drive is empty': /^none\b/.test((await readVm(stage, name))?.config.ide2 ?? '') })
}
