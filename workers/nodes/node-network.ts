import { z } from 'zod'
import {
  describeInterface,
  hasChange,
  interfaceChange,
  noInterface,
  toApiParams,
} from '../../src/cluster/nodes/network/network.ts'
import { readNodeState } from '../../src/cluster/nodes/node-state.ts'
import { Refused } from '../../src/core/errors.ts'
import { membershipChanges } from '../../src/core/expected.ts'
import { reads } from '../../src/core/needs.ts'
import { defineWorker } from '../../src/core/worker.ts'

const backWithinMs = 180_000

/**
 * Changes one interface on several nodes. The next node follows only when the previous one is back in the cluster.
 * Proxmox cannot revert an applied change, so the card shows the difference before it is applied.
 */
export default defineWorker({
  payload: z.object({
    /** `was`: the settings of the interface when the job was planned. */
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
      },
    },
  },
  async run({ payload, proxmox, step, change, effect, until, shows, say, expectChanges }) {
    const { nodes, remove, change: wanted } = payload
    const { iface } = wanted
    for (const [i, { node, was }] of nodes.entries()) {
      const round = i + 1
      const read = async () => {
        const { interfaces, changes } = await proxmox.hostNetwork(node)
        return { found: interfaces.find((one) => one.iface === iface), pending: changes }
      }
      const isDone = async () => {
        const { found } = await read()
        return remove ? found === undefined : hasChange(found, wanted)
      }
      const before = await step('before', () => readNodeState(proxmox, node, true), round)
      const note = {
        call: `${remove ? 'DELETE' : was === noInterface ? 'POST' : 'PUT'} /nodes/${node}/network`,
        id: iface,
        isDone,
        async send() {
          const { found, pending } = await read()
          // Proxmox would apply the pending changes of other people together with this one.
          if (pending !== undefined || describeInterface(found) !== was) {
            throw new Refused('network-changed', { iface, node, was })
          }
          if (remove) return proxmox.deleteInterface(node, iface)
          const params = toApiParams(found, wanted)
          return found
            ? proxmox.updateInterface(node, iface, params)
            : proxmox.createInterface(node, { iface, ...params })
        },
      }
      await change('note', note, round)
      const difference = await step('show', async () => (await read()).pending ?? '', round)
      if (difference === '') continue
      await shows([{ name: say('diff', { node }), value: difference }])
      await expectChanges(membershipChanges(node), { forMs: backWithinMs })
      const apply = { node, types: ['srvreload'], send: () => proxmox.applyNetwork(node) }
      const upid = await effect('apply', apply, round)
      // If the node has lost its network, nobody can say how the task ended, so there is one time limit for both.
      const isBack = async () => {
        const exit = await proxmox.task(upid).then(
          (task) => task.exit,
          () => undefined,
        )
        if (exit === undefined) return undefined
        if (!/^(?:OK|WARNINGS)/.test(exit)) throw new Refused('task-failed', { type: 'srvreload' }, { raw: exit })
        const state = await readNodeState(proxmox, node, true).catch(() => undefined)
        return state?.online && state.quorate && state.votes >= before.votes ? true : undefined
      }
      const checkResult = async () => {
        if (!(await until(isBack, { everyMs: 2000, withinMs: backWithinMs }))) {
          throw new Refused('network-not-back', { node, iface })
        }
        if (!(await isDone())) {
          throw new Refused('network-not-so', { node, iface, now: describeInterface((await read()).found) })
        }
        return true
      }
      await step('back', checkResult, round)
    }
    return { values: { iface, nodes: nodes.map(({ node }) => node).join(', ') } }
  },
  async leftovers({ payload: { nodes }, proxmox, say }) {
    const lines = nodes.map(async ({ node }) =>
      (await proxmox.hostNetwork(node)).changes === undefined ? [] : [say('pending', { node })],
    )
    return (await Promise.all(lines)).flat()
  },
})
