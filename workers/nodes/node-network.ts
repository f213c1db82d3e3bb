import { z } from 'zod'
import { readNodeState } from '../../src/cluster/hosts/node-state.ts'
import {
  describeInterface,
  hasChange,
  type InterfaceChange,
  interfaceChange,
  noInterface,
  toApiParams,
} from '../../src/cluster/nodes/network/network.ts'
import { Refused } from '../../src/core/errors.ts'
import { hasFailed } from '../../src/core/evidence/task-exit.ts'
import { membershipChanges } from '../../src/core/expected.ts'
import { reads } from '../../src/core/needs.ts'
import { bestEffort, describeReason, known, observe } from '../../src/core/observed.ts'
import type { ProxmoxWriterPort } from '../../src/core/ports.ts'
import { defineWorker, inRound } from '../../src/core/worker.ts'
import { readTaskError } from '../../src/proxmox/tasks/task-error.ts'

const backWithinMs = 180_000

/** The change of the interface on one node. */
interface NodeChange {
  node: string
  /** The description of the interface when the job was planned. */
  plannedFrom: string
  settings: InterfaceChange
  remove: boolean
}

/**
 * Changes one interface on several nodes. The next node follows only when the previous one is back in the cluster.
 * Proxmox cannot revert an applied change, so the card shows the difference before it is applied.
 */
export default defineWorker({
  payload: z.object({
    /** `was` describes the interface as it was when the job was planned. */
    nodes: z.array(z.object({ node: z.string(), was: z.string() })).min(1),
    remove: z.boolean(),
    change: interfaceChange,
  }),
  needs: [reads.cluster, { path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ nodes }) => ['ha', ...nodes.map(({ node }) => `node:${node}`)],
  text: {
    en: {
      steps: {
        before: 'Count the votes',
        note: 'Prepare the change',
        show: 'Show the difference',
        apply: 'Apply it',
        back: 'Wait until the node is back in the cluster',
      },
      done: '{iface} changed on {nodes}',
      words: {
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
        before: 'Contar los votos',
        note: 'Preparar el cambio',
        show: 'Mostrar la diferencia',
        apply: 'Aplicarlo',
        back: 'Esperar a que el nodo vuelva al clúster',
      },
      done: '{iface} cambiada en {nodes}',
      words: {
        diff: '{node}: diferencia en /etc/network/interfaces',
        pending: 'El nodo {node} tiene un cambio de red pendiente. Para descartarlo: node revert-network {node}',
        saved: 'El cambio de {iface} está guardado en {node} y puede estar activo. Se mantiene tras un reinicio.',
        undoNew: 'Para deshacerlo: `node network {node} {iface} remove:true`',
        undo: 'Para deshacerlo, pon los valores anteriores con `node network`: {was}',
        unread: 'No se conoce la red de {node}: {reason}',
      },
    },
  },
  async run({ payload, proxmox, step, change, effect, until, shows, say, expectChanges }) {
    const { nodes, remove, change: settings } = payload
    const { iface } = settings

    for (const [index, { node, was: plannedFrom }] of nodes.entries()) {
      const round = index + 1
      const nodeChange: NodeChange = { node, plannedFrom, settings, remove }
      const stateBefore = await step('before', () => readNodeState(proxmox, node, { isAlone: true }), round)

      const request = {
        call: `${chooseHttpMethod(nodeChange)} /nodes/${node}/network`,
        id: iface,
        isDone: () => isChanged(proxmox, nodeChange),
        send: () => writePendingChange(proxmox, nodeChange),
      }
      await change('note', request, round)

      const difference = await step('show', async () => (await proxmox.hostNetwork(node)).changes ?? '', round)
      if (difference === '') continue
      await shows([{ name: say('diff', { node }), value: difference }])

      await expectChanges(membershipChanges(node), { forMs: backWithinMs })
      const upid = await effect('apply', { node, types: ['srvreload'], send: () => proxmox.applyNetwork(node) }, round)

      // If the node has lost its network, nobody can say how the task ended, so there is one time limit for both.
      const waitUntilBack = async () => {
        const check = () => checkBackInCluster(proxmox, { node, upid, votesBefore: stateBefore.votes })
        const isBack = await until(check, { everyMs: 2000, withinMs: backWithinMs })
        if (!isBack) throw new Refused('network-not-back', { node, iface })

        await verifyChange(proxmox, nodeChange)
        return true
      }
      await step('back', waitUntilBack, round)
    }

    return { verified: known(settings), values: { iface, nodes: nodes.map(({ node }) => node).join(', ') } }
  },
  async leftovers({ payload: { nodes, change }, proxmox, job, results, say }) {
    const begunNodes = nodes.filter((_, index) => inRound('before', index + 1) in results)
    const lines = begunNodes.map(async ({ node, was }, index) => {
      const network = await observe(readInterface(proxmox, { node, settings: change }))
      if (!network.isKnown) return [say('unread', { node, reason: describeReason(network.reason, job.language) })]
      if (network.value.hasPendingChanges) return [say('pending', { node })]

      // Proxmox saves the file before it reloads, so the change stays also if the reload fails.
      const isSaved = inRound('show', index + 1) in results && describeInterface(network.value.current) !== was
      if (!isSaved) return []

      const values = { node, iface: change.iface, was }
      return [`${say('saved', values)} ${say(was === noInterface ? 'undoNew' : 'undo', values)}`]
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

async function isChanged(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<boolean> {
  const { current } = await readInterface(proxmox, nodeChange)
  return nodeChange.remove ? current === undefined : hasChange(current, nodeChange.settings)
}

/** Proxmox keeps a change of the network pending until it is applied. */
async function writePendingChange(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<void> {
  const { node, plannedFrom, settings, remove } = nodeChange
  const { iface } = settings

  // Proxmox would apply the pending changes of other people together with this one.
  const { current, hasPendingChanges } = await readInterface(proxmox, nodeChange)
  if (hasPendingChanges || describeInterface(current) !== plannedFrom) {
    throw new Refused('network-changed', { iface, node, was: plannedFrom })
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
    throw new Refused('task-failed', { type: 'srvreload' }, { raw: await readTaskError(proxmox, upid, task.exit) })
  }

  const state = await bestEffort(readNodeState(proxmox, node, { isAlone: true }), 'a silent node is not back')
  const isBack = state?.online && state.quorate && state.votes >= votesBefore
  return isBack ? true : undefined
}

async function verifyChange(proxmox: ProxmoxWriterPort, nodeChange: NodeChange): Promise<void> {
  if (await isChanged(proxmox, nodeChange)) return

  const { node, settings } = nodeChange
  const { current } = await readInterface(proxmox, nodeChange)
  throw new Refused('network-not-so', { node, iface: settings.iface, now: describeInterface(current) })
}
