/**
 * The `node set` command, which changes the specified settings of a node. Proxmox only allows this while the node is
 * online. workers/nodes/node-set.ts makes the changes.
 *
 * - `wakeonlan:` sets the MAC address that another node uses to power this one on.
 * - `repository:no-subscription` disables the enterprise repositories of Proxmox and Ceph, which need a subscription,
 *   and adds the free counterpart of each where Proxmox offers one. It accepts several nodes.
 */
import { z } from 'zod'
import { findCephRelease } from '../../src/cluster/hosts/packages/repositories.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { findNode } from '../../src/core/guests/find.ts'
import type { Field } from '../../src/core/message.ts'
import { requestEach } from '../../src/core/parallel.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { ProxmoxPort } from '../../src/core/ports.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import nodeSet from '../../workers/nodes/node-set.ts'

const macAddressPattern = /^(?:[\da-f]{2}:){5}[\da-f]{2}$/i

export default defineCommand({
  aliases: { es: ['ajustar'] },
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{node}'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  args: z.object({
    node: arg.node(),
    wakeonlan: arg.text().optional(),
    repository: arg.choice(['no-subscription']).optional(),
  }),
  positionals: ['node'],
  mainArguments: ['wakeonlan', 'repository'],
  text: {
    en: {
      summary: 'Set the Wake-on-LAN address or the package repository of a node',
      act: 'Change [a node]',
      args: {
        node: 'The node; for a repository also several: pve1,pve2',
        wakeonlan: 'MAC address for Wake-on-LAN',
        repository: 'Use this repository instead of the enterprise repositories, also for Ceph',
      },
      strings: {
        title: 'Change the settings of node {node}',
        titleMany: 'Change the settings of nodes {node}',
        repository: 'Repository',
        disables: 'This disables {uri}.',
        noCeph: 'Ceph {release} gets no more updates on {node}: Proxmox offers no other repository for it there.',
        clickWake: 'Select node {node}, then System → Options, and double-click "MAC address for Wake on LAN": {mac}',
        clickAdd: 'Select node {node}, then Updates → Repositories → "Add": {handles}',
        clickDisable: 'Select {uri} in that list and click "Disable"',
      },
      errors: {
        'no-setting': { says: 'No setting to change was given.', hint: 'help node set' },
        'shared-mac': { says: 'Each node has its own MAC address. Name one node.', hint: 'help node set' },
        'bad-mac': { says: '"{given}" is not a MAC address such as bc:24:11:00:00:03.', hint: 'help node set' },
      },
    },
    es: {
      summary: 'Fijar la dirección de Wake-on-LAN o el repositorio de paquetes de un nodo',
      act: 'Cambiar [un nodo]',
      args: {
        node: 'El nodo; para un repositorio también varios: pve1,pve2',
        wakeonlan: 'Dirección MAC para Wake-on-LAN',
        repository: 'Usar este repositorio en vez de los repositorios enterprise, también para Ceph',
      },
      strings: {
        title: 'Cambiar los ajustes del nodo {node}',
        titleMany: 'Cambiar los ajustes de los nodos {node}',
        repository: 'Repositorio',
        disables: 'Esto desactiva {uri}.',
        noCeph: 'Ceph {release} ya no recibirá actualizaciones en {node}: Proxmox no le ofrece otro repositorio ahí.',
        clickWake:
          'Selecciona el nodo {node}, luego System → Options, y doble clic en «MAC address for Wake on LAN»: {mac}',
        clickAdd: 'Selecciona el nodo {node}, luego Updates → Repositories → «Add»: {handles}',
        clickDisable: 'Selecciona {uri} en esa lista y haz clic en «Disable»',
      },
      errors: {
        'no-setting': 'No indicaste ningún ajuste.',
        'shared-mac': 'Cada nodo tiene su propia dirección MAC. Indica un solo nodo.',
        'bad-mac': '«{given}» no es una dirección MAC como bc:24:11:00:00:03.',
      },
    },
  },
  examples: [
    { input: 'node set pve3 wakeonlan:bc:24:11:00:00:03', plans: 'node-set' },
    { input: 'node set pve3 repository:no-subscription', plans: 'node-set' },
    { input: 'node set pve2,pve3 repository:no-subscription', plans: 'node-set' },
    { input: 'node set pve2,pve3 wakeonlan:bc:24:11:00:00:03', refuses: 'shared-mac' },
    { input: 'node set pve3 wakeonlan:eno1', refuses: 'bad-mac' },
    { input: 'node set pve3', refuses: 'no-setting' },
  ],
  checkValues({ args: { wakeonlan }, userError }) {
    if (wakeonlan && !macAddressPattern.test(wakeonlan)) throw userError('bad-mac', { given: wakeonlan })
  },
  async plan({ args, proxmox, cluster, translate, signal, userError }) {
    const { wakeonlan, repository } = args
    if (!wakeonlan && !repository) throw userError('no-setting')
    if (wakeonlan && !macAddressPattern.test(wakeonlan)) throw userError('bad-mac', { given: wakeonlan })

    const { nodes } = await proxmox.resources({ signal })
    const names = [...new Set(args.node.split(',').map((typed) => findNode(nodes, typed, cluster).name))]
    if (wakeonlan && names.length > 1) throw userError('shared-mac')

    const node = names[0]!
    const currentMac = await proxmox.wakeAddress(node, { signal })
    // For each node, find the enterprise repositories to disable and the Ceph repositories to add.
    const changes = await requestEach(names, async (node) => {
      const disable = repository ? await proxmox.enterpriseRepositories(node, { signal }) : []
      disable.sort((a, b) => a.path.localeCompare(b.path) || a.index - b.index)
      return { node, disable, ceph: await findCephReplacements(proxmox, node, disable, signal) }
    })

    const fields: Field[] = []
    const shell: string[] = []
    const clicks: string[] = []
    const warnings: string[] = []

    if (wakeonlan) {
      fields.push({ name: 'Wake-on-LAN', value: `${currentMac ?? '–'} → ${wakeonlan}` })
      shell.push(shellLine`pvesh set /nodes/${node}/config --wakeonlan ${wakeonlan}`)
      clicks.push(translate('clickWake', { node, mac: wakeonlan }))
    }

    if (repository) {
      // A handle is Proxmox's ID for a standard repository, such as `no-subscription` or `ceph-squid-no-subscription`.
      const allHandles = new Set([repository, ...changes.flatMap(({ ceph }) => ceph.handles)])
      fields.push({ name: translate('repository'), value: [...allHandles].join(', ') })

      for (const { node, disable, ceph } of changes) {
        const aptPath = `/nodes/${node}/apt/repositories`
        const handles = [repository, ...ceph.handles]
        for (const handle of handles) shell.push(`pvesh set ${aptPath} --handle ${handle}`)
        clicks.push(translate('clickAdd', { node, handles: handles.join(', ') }))

        for (const { uri, path, index } of disable) {
          warnings.push(translate('disables', { uri }))
          shell.push(shellLine`pvesh create ${aptPath} --path ${path} --index ${index} --enabled 0`)
          clicks.push(translate('clickDisable', { uri }))
        }
        for (const release of ceph.releasesWithout) warnings.push(translate('noCeph', { node, release }))
      }
    }

    // The payload has the first node's changes at the top level, and those of any further nodes in `others`.
    const [first, ...others] = changes.map(({ node, disable, ceph }) => ({
      node,
      cephRepositories: ceph.handles,
      disable,
    }))
    const payload = { ...first!, wakeonlan, repository }
    return planJob(nodeSet.job(others.length > 0 ? { ...payload, others } : payload), {
      title: translate(others.length > 0 ? 'titleMany' : 'title', { node: names.join(', ') }),
      node,
      fields,
      warnings: [...new Set(warnings)],
      explain: { shell, clicks },
      state: { was: currentMac },
    })
  },
})

/**
 * Finds the free replacements for the enterprise Ceph repositories that are being disabled. Returns their IDs in
 * Proxmox (`handles`), and the Ceph releases for which Proxmox offers none.
 */
async function findCephReplacements(
  proxmox: ProxmoxPort,
  node: string,
  disabled: readonly { uri: string }[],
  signal: AbortSignal,
): Promise<{ handles: string[]; releasesWithout: string[] }> {
  const releases = new Set(disabled.flatMap(({ uri }) => findCephRelease(uri) ?? []))
  const offered = releases.size > 0 ? await proxmox.repositories(node, { signal }) : []

  const handles: string[] = []
  const releasesWithout: string[] = []
  for (const release of releases) {
    const handle = `ceph-${release}-no-subscription`
    if (offered.some((repository) => repository.handle === handle)) handles.push(handle)
    else releasesWithout.push(release)
  }
  return { handles, releasesWithout }
}
