/**
 * The simulated cluster of the exam before its faults are added: a shop with six VMs ("services") on three nodes.
 *
 * Three services are critical and managed by Proxmox HA, and each VM has a backup. Names, VMIDs and nodes are drawn
 * from the attempt's seed, so students cannot simply copy each other's answers. Stored attempts are drawn again, so the
 * lists and the labels passed to `shuffle` must not change.
 */
import type { StartingStep } from '../classroom/starting-state.ts'
import { shuffle } from '../seeded.ts'
import { call, createVm, type LessonVm, nodeNames, startVm } from '../starting-steps.ts'

export interface Service extends LessonVm {
  node: string
  /** It must survive the loss of any node, so HA manages it. */
  isCritical: boolean
}

export interface ExamCluster {
  services: Service[]
  hasCeph: boolean
}

export const backupStorage = 'NASAccess'
export const backupNote = 'nightly'

/** `add-ceph` makes an OSD of each of the two data disks of a node, and numbers them in the order of the nodes. */
export const osdsPerNode = 2

const criticalStems = ['web', 'db', 'pay']
const otherStems = ['mail', 'files', 'wiki']

const range = (first: number, count: number): number[] => Array.from({ length: count }, (_, index) => first + index)

/** Each node has one critical service and one other. */
export function drawServices(seed: number): Service[] {
  const vmids = shuffle(range(101, 99), seed, 'vmids')
  const digits = shuffle(range(2, 8), seed, 'names')
  const nodes = [...shuffle(nodeNames, seed, 'critical nodes'), ...shuffle(nodeNames, seed, 'other nodes')]

  return [...criticalStems, ...otherStems].map((stem, index) => ({
    vmid: vmids[index]!,
    name: `${stem}${digits[index]}`,
    node: nodes[index]!,
    isCritical: criticalStems.includes(stem),
  }))
}

export const ruleOf = ({ name }: Service): string => `prefer-${name}`

export function buildShop({ services, hasCeph }: ExamCluster): StartingStep[] {
  const steps: StartingStep[] = hasCeph ? [{ kind: 'add-ceph' }] : []

  for (const service of services) {
    const { vmid, name, node, isCritical } = service
    const storage = hasCeph && isCritical ? 'vms' : 'Storage'
    steps.push(
      createVm({ vmid, name }, node, { scsi0: `${storage}:4`, ide2: 'none,media=cdrom', onboot: 1 }),
      call('POST', `/nodes/${node}/vzdump`, { vmid, storage: backupStorage, 'notes-template': backupNote }),
      startVm(service, node),
    )
  }

  const haSteps = services.filter(({ isCritical }) => isCritical).flatMap(buildHaSteps)
  return [...steps, ...haSteps, { kind: 'wait', seconds: 60 }]
}

/** Each critical service has a rule, so that a strict one does not stand out by its mere presence. */
function buildHaSteps(service: Service): StartingStep[] {
  const sid = `vm:${service.vmid}`
  const rule = { rule: ruleOf(service), type: 'node-affinity', resources: sid, nodes: service.node }
  return [call('POST', '/cluster/ha/resources', { sid, state: 'started' }), call('POST', '/cluster/ha/rules', rule)]
}
