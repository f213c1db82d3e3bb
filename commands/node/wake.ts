/**
 * The `node wake` command, which powers on a node. workers/nodes/node-wake.ts then waits until it is back in the
 * cluster.
 *
 * We use the node's power device if one is configured: either its management controller (BMC, via Redfish) or a
 * webhook. This works even while the whole cluster is off. Otherwise we use Wake-on-LAN, which needs another node to be
 * online, because Proxmox sends the packet from there.
 */

import { z } from 'zod'
import { hasPowerDevice, refuseAmbiguousDevice } from '../../src/cluster/nodes/power-device.ts'
import { defineCommand, type Plan, planJob } from '../../src/core/command.ts'
import { isUp, pickOnlineNode } from '../../src/core/evidence/node-liveness.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { noNode } from '../../src/core/order.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { wholeNode } from '../../src/core/work/subjects.ts'
import { Unreachable } from '../../src/proxmox/errors/errors.ts'
import nodeWake from '../../workers/nodes/node-wake.ts'
import { examples, phrases, text } from './wake.text.ts'

const redfish = {
  name: 'BMC (Redfish)',
  shell: `curl -u USER --json '{"ResetType":"On"}' https://BMC/redfish/v1/Systems/ID/Actions/ComputerSystem.Reset`,
}
const webhook = { name: 'Webhook', shell: `curl --json '{"power":"on"}' URL` }

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: wholeNode,
  // Powering a node on is urgent, so only wait for a shutdown to finish.
  waitsForCommands: { only: ['node shutdown'] },
  permissions: [readPermissions.guests, readPermissions.nodes],
  workers: [nodeWake],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, services, signal, userError, isOffer }) {
    const { powerDevices } = services
    /** Plans the job with the power device. `clockNode` timestamps the job, and `noNode` means Quorum's own clock. */
    const planByDevice = (payload: { node: string; isClusterSilent?: true }, clockNode: string): Plan => {
      const { node } = payload
      const device = powerDevices.powerControl(node).restore === 'redfish' ? redfish : webhook
      return planJob(nodeWake.job(payload), {
        title: translate('title', { node }),
        node: clockNode,
        fields: [{ name: translate('device'), value: device.name }],
        explain: { shell: [device.shell], clicks: [translate('deviceClick', { node })] },
      })
    }

    // After a power cut no node responds. That isn't an error if we have a power device, which needs no other node.
    const hasDevice = hasPowerDevice(powerDevices.powerControl(args.node))
    const callOptions = hasDevice ? { signal, wait: 'probe' as const } : { signal }
    const resources = await proxmox.resources(callOptions).catch((error: unknown) => {
      if (error instanceof Unreachable && hasDevice) return 'silent' as const
      throw error
    })
    if (resources === 'silent') return planByDevice({ node: args.node, isClusterSilent: true }, noNode)

    const target = findAnyNode(resources.nodes, args.node, cluster)
    const node = target.name
    if (isUp(target)) throw userError('host-is-on', { node }).withAlreadyDone()

    const isCutOff = (await proxmox.cutOffNodes([node], { signal })).includes(node)
    if (isCutOff) throw userError('host-is-cut-off', { node })

    const sender = pickOnlineNode(resources.nodes)
    const powerControl = powerDevices.powerControl(node)
    if (hasPowerDevice(powerControl)) return planByDevice({ node }, sender ?? noNode)
    if (sender === undefined) throw userError('nobody-wakes', { node })
    // Throw if quorum.yaml has a power device for a node of this name, but it may be another cluster's.
    refuseAmbiguousDevice(powerControl)

    // If we know of no Wake-on-LAN address, don't offer the command, but still try if the user has typed it. Someone
    // may have added one in a shell since we last read the node.
    if (isOffer) {
      const manualNodes = await powerDevices.listManualPowerNodes(cluster)
      if (manualNodes.includes(node)) throw userError('power-on-by-hand', { node })
    }
    return planJob(nodeWake.job({ node }), {
      title: translate('title', { node }),
      node: sender,
      fields: [{ name: translate('by'), value: sender }],
      explain: { shell: [`pvenode wakeonlan ${node}   # ${sender}`], clicks: [translate('click', { node })] },
    })
  },
})
