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
import { examples, text } from './revert-network.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{node}'] },
  permissions: [readPermissions.nodes, readPermissions.guests],
  workers: [nodeRevertNetwork],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text,
  examples,
  async plan({ args, proxmox, cluster, translate, signal, userError }) {
    const { nodes } = await proxmox.resources({ signal })
    const node = findNode(nodes, args.node, cluster).name

    const { changes } = await proxmox.hostNetwork(node, { signal })
    if (changes === undefined) throw userError('nothing-pending', { node }).withAlreadyDone()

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
