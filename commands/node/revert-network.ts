import { z } from 'zod'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { findNode } from '../../src/core/guests/find.ts'
import { reads } from '../../src/core/needs.ts'
import { arg } from '../../src/core/values/args.ts'
import nodeRevertNetwork from '../../workers/nodes/node-revert-network.ts'

/** Discards a node's pending network changes. It asks for confirmation, since they may be somebody else's work. */
export default defineCommand({
  aliases: { es: ['revertir-red'] },
  role: 'admin',
  risk: 'endangers',
  needs: [reads.nodes, reads.guests],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Discard the network changes of a node that are not applied yet',
      args: { node: 'The node' },
      words: {
        title: 'Discard the pending network changes of {node}',
        click: 'Select node {node}, then "Network", then click "Revert"',
      },
      refusals: {
        'nothing-pending': { says: 'Node {node} has no pending network changes.', hint: 'node network {node}' },
      },
    },
    es: {
      summary: 'Descartar los cambios de red de un nodo que todavía no se aplicaron',
      args: { node: 'El nodo' },
      words: {
        title: 'Descartar los cambios de red pendientes de {node}',
        click: 'Selecciona el nodo {node}, luego «Network» y haz clic en «Revert»',
      },
      refusals: {
        'nothing-pending': { says: 'El nodo {node} no tiene cambios de red pendientes.', hint: 'node network {node}' },
      },
    },
  },
  examples: [
    { say: 'node revert-network pve2', plans: 'node-revert-network' },
    { say: 'node revert-network pve3', refuses: 'nothing-pending' },
  ],
  async plan({ args, proxmox, cluster, say, signal }) {
    const { nodes } = await proxmox.resources({ signal })
    const node = findNode(nodes, args.node, cluster).name

    const { changes } = await proxmox.hostNetwork(node, { signal })
    if (changes === undefined) throw new Refused('nothing-pending', { node })

    // The header of the diff has only file names and times.
    const diff = changes.replace(/^--- .*\n\+\+\+ .*\n/, '')
    return run(nodeRevertNetwork.job({ node }), {
      title: say('title', { node }),
      node,
      shows: [{ name: '/etc/network/interfaces', value: diff }],
      explain: { shell: [`pvesh delete /nodes/${node}/network`], clicks: [say('click', { node })] },
      state: { diff },
    })
  },
})
