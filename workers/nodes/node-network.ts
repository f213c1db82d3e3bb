/**
 * The job of `node network`: changes one network interface on several nodes, one node at a time.
 *
 * Proxmox first saves a network change as pending, and applies it with a reload that cannot be undone. A wrong change
 * can cut a node off, so the next node is touched only when the previous one is back in the cluster.
 *
 * Each node has its own iteration of the steps. For example, if the process dies while pve2 reloads, the next one
 * passes through the steps of pve1 without a request, finds the reload task of pve2, and waits for it.
 */
import { z } from 'zod'
import { readNodeState } from '../../src/cluster/hosts/node-state.ts'
import { readGuestBridges, refuseUsedBridge } from '../../src/cluster/nodes/network/bridge-users.ts'
import {
  describeInterface,
  type InterfaceChange,
  interfaceChange,
  isChangeApplied,
  noInterface,
  toApiParams,
} from '../../src/cluster/nodes/network/network.ts'
import { UserError } from '../../src/core/errors.ts'
import { hasFailed } from '../../src/core/evidence/task-exit.ts'
import { membershipChanges } from '../../src/core/expected.ts'
import { bestEffort, describeReason, known, observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { readTaskError } from '../../src/proxmox/tasks/task-error.ts'

const rejoinTimeoutMs = 180_000

interface NodeChange {
  node: string
  /** The description of the interface when the job was planned. */
  plannedFrom: string
  settings: InterfaceChange
  remove: boolean
}

export default defineWorker({
  payload: z.object({
    /** `was` describes the interface as it was when the job was planned. */
    nodes: z.array(z.object({ node: z.string(), was: z.string() })).min(1),
    remove: z.boolean(),
    change: interfaceChange,
  }),
  permissions: [readPermissions.cluster, readPermissions.guests, { path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  // An interrupted reload could leave the node without a network.
  unstoppable: true,
  locks: ({ nodes }) => ['ha', ...nodes.map(({ node }) => `node:${node}`)],
  text: {
    en: {
      steps: {
        before: 'Check the node',
        note: 'Prepare the change',
        show: 'Show the difference',
        apply: 'Apply it',
        back: 'Wait until the node is back in the cluster',
      },
      done: '{iface} changed on {nodes}',
      strings: {
        diff: '{node}: difference in /etc/network/interfaces',
        pending: 'Node {node} has a pending network change. To discard it: node revert-network {node}',
        saved: 'The change of {iface} is saved on {node} and may be active. It stays after a reboot.',
        undoNew: 'To undo it: `node network {node} {iface} remove:true`',
        undo: 'To undo it, set the earlier values with `node network`: {was}',
        unread: 'The network of {node} is unknown: {reason}',
      },
    },
    es: {
      steps: {
        before: 'Revisar el nodo',
        note: 'Preparar el cambio',
        show: 'Mostrar la diferencia',
        apply: 'Aplicarlo',
        back: 'Esperar a que el nodo vuelva al clúster',
      },
      done: '{iface} cambiada en {nodes}',
      strings: {
        diff: '{node}: diferencia en /etc/network/interfaces',
        pending: 'El nodo {node} tiene un cambio de red pendiente. Para descartarlo: node revert-network {node}',
        saved: 'El cambio de {iface} está guardado en {node} y puede estar activo. Se mantiene tras un reinicio.',
        undoNew: 'Para deshacerlo: `node network {node} {iface} remove:true`',
        undo: 'Para deshacerlo, pon los valores anteriores con `node network`: {was}',
        unread: 'No se conoce la red de {node}: {reason}',
      },
    },
  },
  async run({
    payload,
    job,
    proxmox,
    runStep,
    applyOnce,
    startTaskOnce,
    pollUntil,
    addCardFields,
    translate,
    expectChanges,
    beginRound,
  }) {
    const { nodes, remove, change: settings } = payload
    const { iface } = settings

    for (const [index, { node, was: plannedFrom }] of nodes.entries()) {
      const iteration = index + 1
      beginRound({ n: iteration, of: nodes.length })
      const nodeChange: NodeChange = { node, plannedFrom, settings, remove }
      const checkNode = async () => {
        // A guest may have been connected to the bridge, or moved here, since the plan.
        if (remove && settings.type === 'bridge') {
          const guestBridges = await readGuestBridges(proxmox, (guest) => guest.node === node)
          refuseUsedBridge(guestBridges, { node, iface }, job.language)
        }
        return readNodeState(proxmox, node, { isAlone: true })
      }
      const stateBefore = await runStep('before', checkNode, iteration)

      const request = {
        call: `${chooseHttpMethod(nodeChange)} /nodes/${node}/network`,
        id: iface,
        isDone: () => isConfigured(proxmox, nodeChange),
        send: () => writePendingChange(proxmox, nodeChange),
      }
      await applyOnce('note', request, iteration)

      const pendingDiff = await runStep('show', async () => (await proxmox.hostNetwork(node)).changes ?? '', iteration)
      if (pendingDiff === '') continue
      await addCardFields([{ name: translate('diff', { node }), value: pendingDiff }])

      await expectChanges(membershipChanges(node), { forMs: rejoinTimeoutMs })
      const upid = await startTaskOnce(
        'apply',
        { node, types: ['srvreload'], send: () => proxmox.applyNetwork(node) },
        iteration,
      )

      // One timeout covers the reload and the rejoin, because a node without network cannot report its task's end.
      const waitUntilBack = async () => {
        const check = () => checkBackInCluster(proxmox, { node, upid, votesBefore: stateBefore.votes })
        const isBack = await pollUntil(check, { intervalMs: 2000, timeoutMs: rejoinTimeoutMs })
        if (!isBack) throw new UserError('network-not-back', { node, iface })

        await requireConfigured(proxmox, nodeChange)
        return true
      }
      await runStep('back', waitUntilBack, iteration)
    }

    return { verified: known(settings), values: { iface, nodes: nodes.map(({ node }) => node).join(', ') } }
  },
  async leftovers({ payload: { nodes, change }, proxmox, job, results, translate }) {
    const begunNodes = nodes.filter((_, index) => results.has('before', index + 1))
    const lines = begunNodes.map(async ({ node, was }, index) => {
      const network = await observe(readInterface(proxmox, { node, settings: change }))
      if (!network.isKnown) return [translate('unread', { node, reason: describeReason(network.reason, job.language) })]
      if (network.value.hasPendingChanges) return [translate('pending', { node })]

      // Proxmox saves the file before it reloads, so the change stays also if the reload fails.
      const isSaved = results.has('show', index + 1) && describeInterface(network.value.current) !== was
      if (!isSaved) return []

      const values = { node, iface: change.iface, was }
      return [`${translate('saved', values)} ${translate(was === noInterface ? 'undoNew' : 'undo', values)}`]
    })
    return (await Promise.all(lines)).flat()
  },
})

function chooseHttpMethod({ remove, plannedFrom }: NodeChange): 'POST' | 'PUT' | 'DELETE' {
  if (remove) return 'DELETE'
  return plannedFrom === noInterface ? 'POST' : 'PUT'
}

async function readInterface(proxmox: ProxmoxWriterPort, { node, settings }: Pick<NodeChange, 'node' | 'settings'>) {
  const { interfaces, changes } = await proxmox.hostNetwork(node)
  return { current: interfaces.find(({ iface }) => iface === settings.iface), hasPendingChanges: changes !== undefined }
}

async function isConfigured(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<boolean> {
  const { current } = await readInterface(proxmox, nodeChange)
  return nodeChange.remove ? current === undefined : isChangeApplied(current, nodeChange.settings)
}

/** Proxmox keeps a change of the network pending until it is applied. */
async function writePendingChange(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<void> {
  const { node, plannedFrom, settings, remove } = nodeChange
  const { iface } = settings

  // Proxmox would apply the pending changes of other people together with this one.
  const { current, hasPendingChanges } = await readInterface(proxmox, nodeChange)
  if (hasPendingChanges || describeInterface(current) !== plannedFrom) {
    throw new UserError('network-changed', { iface, node, was: plannedFrom })
  }

  if (remove) return proxmox.deleteInterface(node, iface)

  const params = toApiParams(current, settings)
  if (current) return proxmox.updateInterface(node, iface, params)
  return proxmox.createInterface(node, { iface, ...params })
}

/** Returns true once the reload has ended and the cluster has as many votes as before. */
async function checkBackInCluster(
  proxmox: ProxmoxWriterPort,
  { node, upid, votesBefore }: { node: string; upid: string; votesBefore: number },
): Promise<true | undefined> {
  const task = await bestEffort(proxmox.task(upid), 'a silent node is not back')
  if (task?.exit === undefined) return undefined
  if (hasFailed(task)) {
    throw new UserError('task-failed', { type: 'srvreload' }, { raw: await readTaskError(proxmox, upid, task.exit) })
  }

  const state = await bestEffort(readNodeState(proxmox, node, { isAlone: true }), 'a silent node is not back')
  const isBack = state?.online && state.quorate && state.votes >= votesBefore
  return isBack ? true : undefined
}

async function requireConfigured(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<void> {
  if (await isConfigured(proxmox, nodeChange)) return

  const { node, settings } = nodeChange
  const { current } = await readInterface(proxmox, nodeChange)
  throw new UserError('network-not-so', { node, iface: settings.iface, now: describeInterface(current) })
}
