/**
 * The worker for `node wake`, which powers a node on and waits until it has rejoined the cluster and finished booting.
 *
 * If the node has a power device configured, such as a BMC (the server's management controller), we use that. Otherwise
 * another node sends a Wake-on-LAN packet.
 *
 * A node shows no sign of the command until it has booted, so a crash right after sending can cause a second command.
 * That's harmless with a BMC or Wake-on-LAN, which do nothing to a running node. A webhook may toggle the power,
 * though, so we only call it again if the node hasn't come up within five minutes.
 */
import { z } from 'zod'
import { lacksApi, readNodeState } from '../../src/cluster/hosts/node-state.ts'
import { requireBoot } from '../../src/cluster/nodes/boot.ts'
import { hasPowerDevice, switchOnByDevice } from '../../src/cluster/nodes/power-device.ts'
import { webhookBootMs } from '../../src/cluster/nodes/webhook-switch.ts'
import { UserError } from '../../src/core/errors.ts'
import { bootLimitMs } from '../../src/core/evidence/node-boot.ts'
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './node-wake.text.ts'

/** The iteration of the `send` step that stores the BMC's power state, separately from the command itself. */
const powerStateIteration = 2

export default defineWorker({
  payload: z.object({
    node: z.string(),
    /** Set if no node was responding when the user entered the command, so this node may be the first to come up. */
    isClusterSilent: z.boolean().optional(),
  }),
  permissions: [readPermissions.cluster, { path: '/nodes/{node}', privileges: ['Sys.PowerMgmt'] }],
  locks: ({ node }) => [`node:${node}`],
  text,
  steps: ['send', 'back'],
  async run({
    payload: { node, isClusterSilent = false },
    job,
    proxmox,
    powerDevices,
    step,

    pollUntil,
    addCardFields,
    translate,
    strings,
    userError,
  }) {
    const powerControl = powerDevices.powerControl(node)
    const hasDevice = hasPowerDevice(powerControl)
    const readState = () => readNodeState(proxmox, node, { isAlone: isClusterSilent })

    // Redfish is the API of a BMC. If it reports that the node is already on, tell the user, since the command won't
    // help.
    if (powerControl.restore === 'redfish') {
      const powerState = await step.run('send', () => powerDevices.readPower(node), powerStateIteration)
      if (powerState === 'on') await addCardFields([{ name: 'BMC', value: translate('wasOn', { node }) }])
    }

    await step.change('send', {
      call: hasDevice ? `power ${node} on` : `POST /nodes/${node}/wakeonlan`,
      id: node,
      isDone: async () => (await readState()).online,
      async send() {
        if (hasDevice) return switchOnByDevice({ powerDevices, strings }, node)

        await proxmox.wakeHost(node, { avoid: [node] }).catch(async (error: unknown) => {
          if (!/no wake on lan mac/i.test(String(error))) throw error
          if (powerControl.restore !== 'lab') throw userError('no-wake-address', { node })
          // In the lab simulator, switch the node on directly. It has no shell in which a student could add the
          // address.
          await powerDevices.switchPower(node, 'on')
          await addCardFields([{ name: 'Wake-on-LAN', value: translate('byLab', { node }) }])
        })
      },
      // How long to wait for the node, after a crash, before sending the command again.
      appearTimeoutMs: powerControl.restore === 'webhook' ? webhookBootMs : 1000,
    })

    return step.run('back', async () => {
      const findOnlineState = async () => {
        const state = await readState()
        // This node's vote may not be enough for quorum. In that case, treat it as back once another member reports it,
        // or right away if the whole cluster was down.
        return state.online && (state.quorate || state.seenBy !== node || isClusterSilent) ? state : undefined
      }

      const onlineState = await pollUntil(findOnlineState, { intervalMs: 2000, timeoutMs: bootLimitMs })
      if (!onlineState && lacksApi(await readState())) throw new UserError('node-without-api', { node })
      if (!onlineState) throw userError('not-woken', { node })

      // Only wait for the boot to finish if there is quorum, because without it the node won't start its guests.
      if (onlineState.quorate) await requireBoot({ proxmox, pollUntil, job }, node)
      return {
        verified: known(onlineState.liveness),
        values: { node, votes: onlineState.votes, expected: onlineState.expected },
        warnings: onlineState.quorate ? [] : [translate('noQuorum')],
      }
    })
  },
  async leftovers({ payload: { node }, proxmox, translate }) {
    return (await readNodeState(proxmox, node)).online ? [] : [translate('left', { node })]
  },
})
