/**
 * Simulates the endpoints for a node's APT repositories and packages.
 *
 * Only Proxmox's standard repositories are simulated. Each is identified by a "handle" such as `no-subscription`. The
 * handles and file paths match those in Proxmox's library proxmox-apt.
 *
 * A new node has the enterprise repository but no subscription, so refreshing its package lists fails until that
 * repository is disabled. The API can't install updates. That is done in a terminal (see `terminal/programs.ts`).
 */
import { fail } from '../../base/fault.ts'
import { sha1Hex } from '../../base/random.ts'
import { configuredRepositories, describeRepository, refreshErrors, standardHandles } from '../../model/repositories.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'

export const routes: Routes = {
  'GET /nodes/{node}/apt/repositories': listRepositories,
  'PUT /nodes/{node}/apt/repositories': addRepository,
  'POST /nodes/{node}/apt/repositories': changeRepository,
  'GET /nodes/{node}/apt/update': listUpdates,
  'POST /nodes/{node}/apt/update': refresh,
  'GET /nodes/{node}/apt/versions': listPackages,
}

/** Groups the handles of the node's configured repositories by the APT sources file that contains them. */
function listFiles({ sim, node }: Context): Map<string, string[]> {
  const handlesByPath = new Map<string, string[]>()
  for (const handle of Object.keys(configuredRepositories(node))) {
    const { path } = describeRepository(sim, handle)
    handlesByPath.set(path, [...(handlesByPath.get(path) ?? []), handle])
  }
  return handlesByPath
}

function addRepository(ctx: Context): null {
  const handle = ctx.str('handle')
  if (!standardHandles(ctx.sim).includes(handle)) throw fail(`no standard repository for handle '${handle}'`)
  ctx.node.repositories = { ...configuredRepositories(ctx.node), [handle]: true }
  return null
}

/** Enables or disables a repository, which the request identifies by its file (`path`) and its `index` in that file. */
function changeRepository(ctx: Context): null {
  const handles = listFiles(ctx).get(ctx.str('path'))
  if (!handles) throw fail(`invalid path - ${ctx.str('path')}`)
  const handle = handles[Number(ctx.params.index)]
  if (handle === undefined) throw fail(`invalid index - ${ctx.params.index}`)

  if (ctx.params.enabled !== undefined) {
    ctx.node.repositories = { ...configuredRepositories(ctx.node), [handle]: ctx.flag('enabled') }
  }
  return null
}

function listRepositories(ctx: Context) {
  const { sim, node } = ctx
  const configured = configuredRepositories(node)
  const standard = standardHandles(sim).map((handle) => {
    const { name } = describeRepository(sim, handle)
    const isEnabled = configured[handle]
    const status = isEnabled === undefined ? undefined : bit(isEnabled)
    return { handle, name, description: `The ${name} repository.`, status }
  })

  const files = [...listFiles(ctx)].map(([path, handles]) => {
    const fileType = path.endsWith('.sources') ? 'sources' : 'list'
    const entries = handles.map((handle) => {
      const { uri, suite, component } = describeRepository(sim, handle)
      const source = { Types: ['deb'], URIs: [uri], Suites: [suite], Components: [component] }
      return { ...source, FileType: fileType, Enabled: bit(configured[handle] === true) }
    })
    return { path, 'file-type': fileType, repositories: entries }
  })
  return { digest: sha1Hex(JSON.stringify(configured)), errors: [], files, infos: [], 'standard-repos': standard }
}

const packageEntry = (name: string, title: string) => ({
  Package: name,
  Title: title,
  Description: title,
  Priority: 'optional',
  Arch: name === 'ifupdown2' ? 'all' : 'amd64',
})

/**
 * Lists the available updates, which is empty until the package lists have been refreshed. A package that isn't
 * installed yet has no `OldVersion`.
 */
function listUpdates({ node }: Context) {
  return (node.updates ?? []).map(({ name, version, old, origin }) => ({
    ...packageEntry(name, name),
    Version: version,
    OldVersion: old || undefined,
    Origin: origin,
    Section: 'admin',
  }))
}

function refresh(ctx: Context) {
  return ctx.task('aptupdate', '', async (task) => {
    task.log('starting apt-get update')
    await task.sleep(3)

    const errors = refreshErrors(ctx.sim, ctx.node)
    for (const line of errors) task.log(line)
    if (errors.length > 0) throw fail("command 'apt-get update' failed: exit code 100")
    task.log('Reading package lists...')
  })
}

type PackageRow = [name: string, version: string, section: string, title: string]

/** The installed packages. An empty version marks one of Proxmox's own, which gets the version of the release. */
const PACKAGES: PackageRow[] = [
  ['proxmox-ve', '', 'admin', 'Proxmox Virtual Environment'],
  ['pve-manager', '', 'admin', 'Proxmox Virtual Environment Management Tools'],
  ['corosync', '3.1.9-2+deb13u1', 'admin', 'cluster engine daemon and utilities'],
  ['ifupdown2', '3.0.0-1.3', 'admin', 'Network Interface Management tool similar to ifupdown'],
  ['lvm2', '2.03.31-2', 'admin', 'Linux Logical Volume Manager'],
  ['lxcfs', '6.0.4-1+deb13u1', 'admin', 'FUSE based filesystem for LXC'],
  ['smartmontools', '7.4-3', 'utils', 'control and monitor storage systems using S.M.A.R.T.'],
  ['swtpm', '0.7.1-1.5', 'misc', 'Libtpms-based TPM emulator'],
]

function listPackages({ sim, node }: Context) {
  const updated = new Map(node.updatedPackages?.map((update) => [update.name, update]))
  const kernels = [...updated.keys()].filter((name) => name.includes('-kernel-'))

  const rows = [...PACKAGES]
  if (node.cephPackages) {
    rows.push(['ceph', `${node.cephPackages.version}-pve1`, 'admin', 'distributed storage and file system'])
  }
  for (const kernel of kernels) rows.push([kernel, '', 'admin', 'Proxmox Kernel Image'])

  return rows.map(([name, version, section, title]) => {
    const installed = updated.get(name) ?? { version: version || sim.pve.full, state: 'Installed' }
    return {
      ...packageEntry(name, title),
      Version: installed.version,
      OldVersion: installed.version,
      Section: section,
      CurrentState: installed.state,
      Origin: version === '' || name === 'ceph' ? 'Proxmox' : 'Debian',
    }
  })
}
