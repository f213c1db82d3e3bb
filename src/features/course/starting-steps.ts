/** The parts from which lessons build their starting states. */
import type { ApiCall, StartingStep } from './classroom/starting-state.ts'

export const nodeNames = ['pve1', 'pve2', 'pve3'] as const

export interface LessonVm {
  vmid: number
  name: string
}

export const call = (method: ApiCall['method'], path: string, params: ApiCall['params'] = {}): ApiCall => ({
  kind: 'call',
  method,
  path,
  params,
})

/** A stopped VM with its disk on the shared array, unless `settings` say otherwise. */
export const createVm = (vm: LessonVm, node: string, settings: ApiCall['params'] = {}): ApiCall =>
  call('POST', `/nodes/${node}/qemu`, {
    ...vm,
    cores: 1,
    memory: 1024,
    ostype: 'l26',
    scsi0: 'Storage:4',
    net0: 'virtio,bridge=vmbr0',
    ...settings,
  })

export const startVm = ({ vmid }: LessonVm, node: string): ApiCall =>
  call('POST', `/nodes/${node}/qemu/${vmid}/status/start`)

/** Proxmox lists a new guest without its name until the next report of its node. */
export const waitForStatistics: StartingStep = { kind: 'wait', seconds: 15 }
