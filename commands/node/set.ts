import { z } from 'zod'
import { arg } from '../../src/core/args.ts'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { findNode } from '../../src/core/find.ts'
import { reads } from '../../src/core/needs.ts'
import { shellLine } from '../../src/core/shell.ts'
import nodeSet from '../../workers/node-set.ts'

const macAddress = /^(?:[\da-f]{2}:){5}[\da-f]{2}$/i

/** Changes the settings of a node that are given. Proxmox does that only while the node is online. */
export default defineCommand({
  aliases: { es: ['ajustar'] },
  role: 'admin',
  risk: 'endangers',
  needs: [reads.cluster, reads.nodes, reads.guests],
  args: z.object({
    node: arg.node(),
    wakeonlan: arg.text().optional(),
    repository: arg.choice(['no-subscription']).optional(),
  }),
  positionals: ['node'],
  text: {
    en: {
      summary: 'Set the Wake-on-LAN address or the package repository of a node',
      args: {
        node: 'The node',
        wakeonlan: 'MAC address for Wake-on-LAN',
        repository: 'Enable this repository and disable the enterprise repositories',
      },
      words: {
        title: 'Change the settings of node {node}',
        repository: 'Repository',
        disables: 'This disables {uri}.',
        click: 'Select node {node}, then System → Options for Wake-on-LAN, or Updates → Repositories',
      },
      refusals: {
        'no-setting': { says: 'No setting to change was given.', hint: 'help node set' },
        'bad-mac': { says: '"{given}" is not a MAC address such as bc:24:11:00:00:03.', hint: 'help node set' },
      },
    },
    es: {
      summary: 'Fijar la dirección de Wake-on-LAN o el repositorio de paquetes de un nodo',
      args: {
        node: 'El nodo',
        wakeonlan: 'Dirección MAC para Wake-on-LAN',
        repository: 'Activar este repositorio y desactivar los repositorios enterprise',
      },
      words: {
        title: 'Cambiar los ajustes del nodo {node}',
        repository: 'Repositorio',
        disables: 'Esto desactiva {uri}.',
        click: 'Selecciona el nodo {node}, luego System → Options para Wake-on-LAN, o Updates → Repositories',
      },
      refusals: {
        'no-setting': { says: 'No indicaste ningún ajuste.', hint: 'help node set' },
        'bad-mac': { says: '«{given}» no es una dirección MAC como bc:24:11:00:00:03.', hint: 'help node set' },
      },
    },
  },
  examples: [
    { say: 'node set pve3 wakeonlan:bc:24:11:00:00:03', plans: 'node-set' },
    { say: 'node set pve3 repository:no-subscription', plans: 'node-set' },
    { say: 'node set pve3 wakeonlan:eno1', refuses: 'bad-mac' },
    { say: 'node set pve3', refuses: 'no-setting' },
  ],
  async plan({ args, proxmox, cluster, say, signal }) {
    const { wakeonlan, repository } = args
    if (!wakeonlan && !repository) throw new Refused('no-setting')
    if (wakeonlan && !macAddress.test(wakeonlan)) throw new Refused('bad-mac', { given: wakeonlan })
    const node = findNode((await proxmox.resources({ signal })).nodes, args.node, cluster).name
    const was = await proxmox.wakeAddress(node, { signal })
    const disable = repository ? await proxmox.enterpriseRepositories(node, { signal }) : []
    const apt = `/nodes/${node}/apt/repositories`
    return run(nodeSet.job({ node, wakeonlan, repository, disable }), {
      title: say('title', { node }),
      node,
      shows: [
        ...(wakeonlan ? [{ name: 'Wake-on-LAN', value: `${was ?? '–'} → ${wakeonlan}` }] : []),
        ...(repository ? [{ name: say('repository'), value: repository }] : []),
      ],
      warnings: disable.map(({ uri }) => say('disables', { uri })),
      explain: {
        shell: [
          ...(wakeonlan ? [shellLine`pvesh set /nodes/${node}/config --wakeonlan ${wakeonlan}`] : []),
          ...(repository ? [`pvesh set ${apt} --handle ${repository}`] : []),
          ...disable.map(
            ({ path, index }) => shellLine`pvesh create ${apt} --path ${path} --index ${index} --enabled 0`,
          ),
        ],
        clicks: [say('click', { node })],
      },
      state: { was },
    })
  },
})
