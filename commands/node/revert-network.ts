/**
 * The `node revert-network` command, which discards a node's pending network changes. It asks for a confirmation, since
 * they may be someone else's work. workers/nodes/node-revert-network.ts discards them.
 *
 * Proxmox keeps network edits pending until someone applies them, and then applies all of them together. That is why
 * `node network` rejects a node that has pending changes.
 */
import { z } from 'zod'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { findNode } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import nodeRevertNetwork from '../../workers/nodes/node-revert-network.ts'

export default defineCommand({
  aliases: { es: ['revertir-red'] },
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{node}'] },
  permissions: [readPermissions.nodes, readPermissions.guests],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Discard the network changes of a node that are not applied yet',
      act: 'Discard network changes',
      args: { node: 'The node' },
      strings: {
        title: 'Discard the pending network changes of {node}',
        click: 'Select node {node}, then "Network", then click "Revert"',
      },
      errors: {
        'nothing-pending': { says: 'Node {node} has no pending network changes.', hint: 'node network {node}' },
      },
    },
    es: {
      summary: 'Descartar los cambios de red de un nodo que todavía no se aplicaron',
      act: 'Descartar cambios de red',
      args: { node: 'El nodo' },
      strings: {
        title: 'Descartar los cambios de red pendientes de {node}',
        click: 'Selecciona el nodo {node}, luego «Network» y haz clic en «Revert»',
      },
      errors: {
        'nothing-pending': 'El nodo {node} no tiene cambios de red pendientes.',
      },
    },
  },
  examples: [
    { input: 'node revert-network pve2', plans: 'node-revert-network' },
    { input: 'node revert-network pve3', refuses: 'nothing-pending' },
  ],
  async plan({ args, proxmox, cluster, translate, signal, userError }) {
    const { nodes } = await proxmox.resources({ signal })
    const node = findNode(nodes, args.node, cluster).name

    const { changes } = await proxmox.hostNetwork(node, { signal })
    if (changes === undefined) throw userError('nothing-pending', { node }).withMetGoal()

    // Strip the diff's `---` and `+++` header lines, which only contain file names and times.
    const diff = changes.replace(/^--- .*\n\+\+\+ .*\n/, '')
    return planJob(nodeRevertNetwork.job({ node }), {
      title: translate('title', { node }),
      node,
      fields: [{ name: '/etc/network/interfaces', value: diff }],
      explain: { shell: [`pvesh delete /nodes/${node}/network`], clicks: [translate('click', { node })] },
      state: { diff },
    })
  },
})
