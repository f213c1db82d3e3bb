/** Starts the simulated cluster of a student, and carries out what lessons do to its hardware. */
import type {
  ApiCall,
  HardwareChange,
  NodeSwitches,
  StartingState,
  StartingStep,
} from '../../features/course/classroom/student.ts'
import { allRoutes } from '../../simulator/api.ts'
import { pullDisk, reinsertDisk } from '../../simulator/ceph/controls.ts'
import { dispatch } from '../../simulator/dispatch.ts'
import { nodeByName, type SimCluster, type SimNode } from '../../simulator/model.ts'
import { cutNetwork, cutPower, healNetwork, powerOn } from '../../simulator/power.ts'
import { settle } from '../../simulator/saved-cluster.ts'
import { loadSchema } from '../../simulator/schema/load.ts'
import { sideBySide } from '../../simulator/side-by-side.ts'
import { type RunningSim, startSim } from '../../simulator/sim.ts'
import { hasFailed } from '../../simulator/tasks.ts'

/** Starts a simulated cluster on free ports, in the state with which a lesson begins. */
export async function startSimulation({ scenario, steps }: StartingState): Promise<RunningSim> {
  const sim = await startSim({ ...(await sideBySide()), scenario })
  try {
    for (const step of steps) await runStep(sim.cluster, step)
    return sim
  } catch (error) {
    await sim.close()
    throw error
  }
}

export async function runStep(cluster: SimCluster, step: StartingStep): Promise<void> {
  if (step.kind === 'call') await callAsRoot(cluster, step)
  else if (step.kind === 'wait') await cluster.clock.advance(step.seconds)
  else if (step.kind === 'boot-from-usb') bootFromUsb(requireNode(cluster, step.node))
  else changeHardware(cluster, step)
}

function bootFromUsb({ hardware }: SimNode): void {
  hardware.disks[0] = { ...hardware.disks[0]!, type: 'usb', model: 'USB Flash Drive', wearout: 'N/A' }
}

async function callAsRoot(cluster: SimCluster, { method, path, params }: ApiCall): Promise<void> {
  const api = { sim: cluster, schema: loadSchema(cluster.pve.version), routes: allRoutes() }
  const node = requireNode(cluster, /^\/nodes\/([^/]+)/.exec(path)?.[1] ?? 'pve1')

  const formParams = Object.fromEntries(Object.entries(params).map(([name, value]) => [name, String(value)]))
  const call = { method, path, credentials: {} }
  const { data } = await dispatch(api, node, call, { userid: 'root@pam' }, { params: formParams, encoding: 'form' })
  await settle(cluster)

  const task = node.tasks.find(({ upid }) => upid === data)
  if (task && hasFailed(task)) throw new Error(`${method} ${path}: ${task.exitstatus}`)
}

const hardwareChanges = {
  'cut-power': cutPower,
  'restore-power': powerOn,
  'cut-network': cutNetwork,
  'restore-network': healNetwork,
  'cut-disk': pullDataDisk,
  'restore-disk': reinsertDisks,
}

export function switchesOf({ name, power, network, hardware: { pulledDisks = [] } }: SimNode): NodeSwitches {
  return { name, power, network, hasPulledDisk: pulledDisks.length > 0 }
}

/** At most one disk of a node is out, and one in use is chosen first. The first disk holds the system and stays. */
function pullDataDisk(cluster: SimCluster, node: SimNode): void {
  if (switchesOf(node).hasPulledDisk) return

  const dataDisks = node.hardware.disks.slice(1)
  const disk = dataDisks.find(({ used }) => used !== '') ?? dataDisks[0]!
  pullDisk(cluster, node, disk.devpath)
}

function reinsertDisks(cluster: SimCluster, node: SimNode): void {
  for (const { devpath } of [...(node.hardware.pulledDisks ?? [])]) reinsertDisk(cluster, node, devpath)
}

export function changeHardware(cluster: SimCluster, { kind, node }: HardwareChange): void {
  hardwareChanges[kind](cluster, requireNode(cluster, node))
}

function requireNode(cluster: SimCluster, name: string): SimNode {
  const node = nodeByName(cluster, name)
  if (!node) throw new Error(`the simulated cluster has no node ${name}`)
  return node
}
