/**
 * The `node update-check` command, which refreshes the nodes' package lists (`apt update`) and lists the available
 * updates.
 *
 * Proxmox treats the refresh as a write, which the bot's read-only API token may not send. It therefore runs as a job,
 * in workers/nodes/node-updates.ts.
 */
import { z } from 'zod'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { listUpNodes } from '../../src/core/evidence/node-liveness.ts'
import { findNode, readResources } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import nodeUpdates from '../../workers/nodes/node-updates.ts'

export default defineCommand({
  aliases: { es: ['actualizaciones'] },
  role: 'operator',
  risk: 'changes',
  subjects: { uses: ['node:{node}'] },
  permissions: [readPermissions.nodes, readPermissions.guests],
  args: z.object({ node: arg.node().optional() }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Check the nodes for package updates; nothing is installed',
      act: 'Check for updates',
      args: { node: 'One node. Default: all that are online' },
      strings: {
        title: 'Check {nodes} for updates',
        after: 'node update',
        afterwards: 'To install',
        click: 'Select node {node}, then "Updates", and click "Refresh"',
      },
    },
    es: {
      summary: 'Buscar actualizaciones de paquetes en los nodos; no se instala nada',
      act: 'Buscar actualizaciones',
      args: { node: 'Un nodo. Por defecto: todos los que están en línea' },
      strings: {
        title: 'Buscar actualizaciones en {nodes}',
        after: 'node update',
        afterwards: 'Para instalar',
        click: 'Selecciona el nodo {node}, luego «Updates», y haz clic en «Refresh»',
      },
    },
  },
  phrases: {
    en: ['(|any|check for|pending|node) updates (|{node})?', 'apt update?'],
    es: ['hay actualizaciones pendientes?'],
  },
  examples: [
    { input: 'node update-check', plans: 'node-updates' },
    { input: 'node update-check pve1', plans: 'node-updates' },
    { input: 'node update-check pve9', refuses: 'unknown-node' },
  ],
  async plan({ args, proxmox, cluster, translate, signal }) {
    const { nodes: allNodes } = await readResources(proxmox, signal)
    const nodes = args.node === undefined ? listUpNodes(allNodes) : [findNode(allNodes, args.node, cluster).name]
    const skipped =
      args.node === undefined ? allNodes.map(({ name }) => name).filter((name) => !nodes.includes(name)) : []

    return planJob(nodeUpdates.job({ nodes, skipped }), {
      title: translate('title', { nodes: nodes.join(', ') }),
      node: nodes[0] ?? '',
      fields: [{ name: translate('afterwards'), value: translate('after') }],
      explain: {
        shell: nodes.flatMap((node) => [
          `pvesh create /nodes/${node}/apt/update`,
          `pvesh get /nodes/${node}/apt/update`,
        ]),
        clicks: nodes.map((node) => translate('click', { node })),
      },
    })
  },
})
