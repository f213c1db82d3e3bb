/**
 * Generates the exam's simulated cluster before any faults are added: an online shop with six VMs ("services") on three
 * nodes. Three of the services are critical and managed by HA, and every VM has a backup.
 *
 * Names, VMIDs and nodes are drawn from the attempt's random seed, so students can't simply copy each other's answers.
 * Stored attempts are regenerated from their seed, so don't change the lists or the labels that are passed to
 * `shuffle`.
 */
import type { StartingStep } from '../classroom/starting-state.ts'
import { shuffle } from '../seeded.ts'
import { call, createVm, type LessonVm, nodeNames, startVm } from '../starting-steps.ts'

export interface Service extends LessonVm {
  node: string
  /** Whether the service must survive the loss of any node, and is therefore managed by HA. */
  isCritical: boolean
}

export interface ExamCluster {
  services: Service[]
  hasCeph: boolean
}

export const backupStorage = 'NASAccess'
export const backupNote = 'nightly'

/** The `add-ceph` step creates an OSD on each of a node's two data disks, and numbers them in node order. */
export const osdsPerNode = 2

const criticalStems = ['web', 'db', 'pay']
const otherStems = ['mail', 'files', 'wiki']

const range = (first: number, count: number): number[] => Array.from({ length: count }, (_, index) => first + index)

/** Draws the six services, with names such as `web4`. Each node gets one critical and one non-critical service. */
export function drawServices(seed: number): Service[] {
  // `range` takes a start and a count, so the VMIDs are from 101 to 199 and the digits from 2 to 9.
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

/** Returns the name of the service's HA node affinity rule. */
export const ruleOf = ({ name }: Service): string => `prefer-${name}`

/** Returns the steps that create, back up and start each VM, and then put the critical ones under HA. */
export function buildShop({ services, hasCeph }: ExamCluster): StartingStep[] {
  const steps: StartingStep[] = hasCeph ? [{ kind: 'add-ceph' }] : []

  for (const service of services) {
    const { vmid, name, node, isCritical } = service
    // Both storages are shared by all nodes: `vms` is the Ceph pool, and `Storage` is a disk array.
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

/** Puts a service under HA. Every critical service gets a rule, so that a faulty rule doesn't stand out. */
function buildHaSteps(service: Service): StartingStep[] {
  const sid = `vm:${service.vmid}`
  const rule = { rule: ruleOf(service), type: 'node-affinity', resources: sid, nodes: service.node }
  return [call('POST', '/cluster/ha/resources', { sid, state: 'started' }), call('POST', '/cluster/ha/rules', rule)]
}
