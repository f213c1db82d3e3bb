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
import { examples, text } from './set.text.ts'

const macAddressPattern = /^(?:[\da-f]{2}:){5}[\da-f]{2}$/i

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{node}'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  workers: [nodeSet],
  args: z.object({
    node: arg.node(),
    wakeonlan: arg.text().optional(),
    repository: arg.choice(['no-subscription']).optional(),
  }),
  positionals: ['node'],
  mainArguments: ['wakeonlan', 'repository'],
  text,
  examples,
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
