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
import { examples, phrases, text } from './update-check.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { uses: ['node:{node}'] },
  permissions: [readPermissions.nodes, readPermissions.guests],
  workers: [nodeUpdates],
  args: z.object({ node: arg.node().optional() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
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
