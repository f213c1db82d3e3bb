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

export default defineCommand({
  aliases: { es: ['sincronizar-hora'] },
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{node}'] },
  permissions: [readPermissions.nodes, readPermissions.guests],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Restart chrony on a node, so that it corrects the clock',
      act: 'Correct the clock',
      args: { node: 'The node' },
      strings: {
        title: 'Restart chrony on {node}',
        jumps: 'The clock of the node and of its containers may jump.',
        click: 'Select node {node}, then "System"; select chrony and click "Restart"',
      },
    },
    es: {
      summary: 'Reiniciar chrony en un nodo, para que corrija el reloj',
      act: 'Corregir el reloj',
      args: { node: 'El nodo' },
      strings: {
        title: 'Reiniciar chrony en {node}',
        jumps: 'El reloj del nodo y de sus contenedores puede saltar.',
        click: 'Selecciona el nodo {node}, luego «System»; selecciona chrony y haz clic en «Restart»',
      },
    },
  },
  phrases: {
    en: ['(sync|fix|set) the clock of {node}'],
    es: ['sincronizar la hora de {node}'],
  },
  examples: [{ input: 'node sync-time pve3', plans: 'node-sync-time' }],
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
