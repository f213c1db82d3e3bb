/**
 * Building blocks for the starting state of a student's simulated cluster. A starting state includes a list of steps,
 * mostly Proxmox API calls, that prepare the cluster for a lesson or the exam.
 */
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

/** Returns a step that creates a stopped VM. Its disk is on shared storage, unless `settings` override that. */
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

/** Waits for the nodes' next status report. Until then, Proxmox lists new guests without their names. */
export const waitForStatistics: StartingStep = { kind: 'wait', seconds: 15 }
