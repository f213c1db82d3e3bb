/**
 * The `node sync-time` command, which corrects a node's clock by restarting chrony. The Proxmox API can't set a clock,
 * but chrony corrects it in a single step when it starts (see `makestep` in chrony.conf).
 */
import { z } from 'zod'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { findNode } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import nodeSyncTime from '../../workers/nodes/node-sync-time.ts'
import { examples, phrases, text } from './sync-time.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{node}'] },
  permissions: [readPermissions.nodes, readPermissions.guests],
  workers: [nodeSyncTime],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, signal }) {
    const { nodes } = await proxmox.resources({ signal })
    const node = findNode(nodes, args.node, cluster).name

    return planJob(nodeSyncTime.job({ node }), {
      title: translate('title', { node }),
      node,
      fields: [],
      warnings: [translate('jumps')],
      explain: { shell: [`systemctl restart chrony   # ${node}`], clicks: [translate('click', { node })] },
    })
  },
})
