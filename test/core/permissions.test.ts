import { readdirSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { describe, expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { baseJobPermissions, type Permission } from '../../src/core/permissions.ts'
import { loadSchema } from '../../src/simulator/schema/load.ts'
import { BUILT_IN_ROLES } from '../../src/simulator/system/roles.ts'
import { permissionsOf } from '../../src/syntax/command-permissions.ts'

const catalogue = await loadCatalogue()
const schema = loadSchema('9.2')
const own = catalogue.entries.filter(({ path, file }) => path === file)

/** The calls behind the port, as the schema names them; what is not here asks for no privilege of its own. */
const calls: Record<string, string[]> = {
  clusterStatus: ['GET /cluster/status'],
  votes: ['GET /cluster/config/nodes'],
  joinInfo: ['GET /cluster/config/join'],
  addresses: ['GET /nodes/{node}/network'],
  hostsFile: ['GET /nodes/{node}/hosts'],
  nodeVersion: ['GET /nodes/{node}/version'],
  users: ['GET /access/users'],
  replicationPlans: ['GET /cluster/replication'],
  cephNodes: ['GET /cluster/ceph/metadata'],
  haStatus: ['GET /cluster/ha/status/current'],
  managerStatus: ['GET /cluster/ha/status/manager_status'],
  haResources: ['GET /cluster/ha/resources'],
  haAffinities: ['GET /cluster/ha/groups', 'GET /cluster/ha/rules'],
  haRules: ['GET /cluster/ha/rules'],
  haGroups: ['GET /cluster/ha/groups'],
  clusterOptions: ['GET /cluster/options'],
  hostStatus: ['GET /nodes/{node}/status'],
  hostDisks: ['GET /nodes/{node}/disks/list'],
  hostNetwork: ['GET /nodes/{node}/network'],
  hostCards: ['GET /nodes/{node}/hardware/pci'],
  repositories: ['GET /nodes/{node}/apt/repositories'],
  subscription: ['GET /nodes/{node}/subscription'],
  updates: ['GET /nodes/{node}/apt/update'],
  corosyncNodes: ['GET /cluster/config/nodes'],
  wakeAddress: ['GET /nodes/{node}/config'],
  hostPower: ['POST /nodes/{node}/status'],
  wakeHost: ['POST /nodes/{node}/wakeonlan'],
  setWakeAddress: ['PUT /nodes/{node}/config'],
  chronyState: ['GET /nodes/{node}/services/{service}/state'],
  restartChrony: ['POST /nodes/{node}/services/{service}/restart'],
  enterpriseRepositories: ['GET /nodes/{node}/apt/repositories'],
  addRepository: ['PUT /nodes/{node}/apt/repositories'],
  disableRepository: ['POST /nodes/{node}/apt/repositories'],
  refreshUpdates: ['POST /nodes/{node}/apt/update'],
  migrateGuest: ['POST /nodes/{node}/qemu/{vmid}/migrate'],
  createInterface: ['POST /nodes/{node}/network'],
  updateInterface: ['PUT /nodes/{node}/network/{iface}'],
  deleteInterface: ['DELETE /nodes/{node}/network/{iface}'],
  applyNetwork: ['PUT /nodes/{node}/network'],
  revertNetwork: ['DELETE /nodes/{node}/network'],
  createHaResource: ['POST /cluster/ha/resources'],
  updateHaResource: ['PUT /cluster/ha/resources/{sid}'],
  deleteHaResource: ['DELETE /cluster/ha/resources/{sid}'],
  createHaRule: ['POST /cluster/ha/rules'],
  updateHaRule: ['PUT /cluster/ha/rules/{rule}'],
  deleteHaRule: ['DELETE /cluster/ha/rules/{rule}'],
  createHaGroup: ['POST /cluster/ha/groups'],
  updateHaGroup: ['PUT /cluster/ha/groups/{group}'],
  deleteHaGroup: ['DELETE /cluster/ha/groups/{group}'],
  moveHaResource: ['POST /cluster/ha/resources/{sid}/migrate', 'POST /cluster/ha/resources/{sid}/relocate'],
  armHa: ['POST /cluster/ha/status/arm-ha'],
  disarmHa: ['POST /cluster/ha/status/disarm-ha'],
  updateClusterOptions: ['PUT /cluster/options'],
  storageConfig: ['GET /storage'],
  storageState: ['GET /nodes/{node}/storage/{storage}/status'],
  volumeGroups: ['GET /nodes/{node}/disks/lvm'],
  urlFacts: ['GET /nodes/{node}/query-url-metadata'],
  appliances: ['GET /nodes/{node}/aplinfo'],
  scanStorage: ['nfs', 'cifs', 'iscsi', 'lvm', 'lvmthin', 'zfs'].map((what) => `GET /nodes/{node}/scan/${what}`),
  createStorage: ['POST /storage'],
  deleteStorage: ['DELETE /storage/{storage}'],
  updateStorage: ['PUT /storage/{storage}'],
  zfsPool: ['GET /nodes/{node}/disks/zfs/{name}'],
  downloadUrl: ['POST /nodes/{node}/storage/{storage}/download-url'],
  downloadAppliance: ['POST /nodes/{node}/aplinfo'],
  storageContents: ['GET /nodes/{node}/storage/{storage}/content'],
  createRealm: ['POST /access/domains'],
  syncRealm: ['POST /access/domains/{realm}/sync'],
  guestConfig: ['GET /nodes/{node}/qemu/{vmid}/config'],
  guestState: ['GET /nodes/{node}/qemu/{vmid}/status/current'],
  nodeTime: ['GET /nodes/{node}/time'],
  createGuest: ['POST /nodes/{node}/qemu'],
  cloneGuest: ['POST /nodes/{node}/qemu/{vmid}/clone'],
  guestPower: ['start', 'stop', 'shutdown', 'reboot', 'reset', 'suspend', 'resume'].map(
    (action) => `POST /nodes/{node}/qemu/{vmid}/status/${action}`,
  ),
  deleteGuest: ['DELETE /nodes/{node}/qemu/{vmid}'],
  snapshots: ['GET /nodes/{node}/qemu/{vmid}/snapshot'],
  snapshotConfig: ['GET /nodes/{node}/qemu/{vmid}/snapshot/{snapname}/config'],
  canSnapshot: ['GET /nodes/{node}/qemu/{vmid}/feature'],
  createSnapshot: ['POST /nodes/{node}/qemu/{vmid}/snapshot'],
  describeSnapshot: ['PUT /nodes/{node}/qemu/{vmid}/snapshot/{snapname}/config'],
  rollBack: ['POST /nodes/{node}/qemu/{vmid}/snapshot/{snapname}/rollback'],
  deleteSnapshot: ['DELETE /nodes/{node}/qemu/{vmid}/snapshot/{snapname}'],
  guestUsage: ['GET /nodes/{node}/qemu/{vmid}/rrddata'],
  guestAddresses: ['GET /nodes/{node}/qemu/{vmid}/agent/network-get-interfaces'],
  moveDisk: ['POST /nodes/{node}/qemu/{vmid}/move_disk'],
  convertToTemplate: ['POST /nodes/{node}/qemu/{vmid}/template'],
  backupJobs: ['GET /cluster/backup'],
  createBackupJob: ['POST /cluster/backup'],
  deleteBackupJob: ['DELETE /cluster/backup/{id}'],
  pendingChanges: ['GET /nodes/{node}/qemu/{vmid}/pending'],
  updatePool: ['PUT /pools'],
  updatePoolByPath: ['PUT /pools/{poolid}'],
  updateGuest: ['PUT /nodes/{node}/qemu/{vmid}/config'],
}

interface Asked {
  path: string
  /** One of these. */
  privileges: string[]
}

/** The privileges that a rule of the schema names, each with its path. */
function named(check: readonly unknown[]): Asked[] {
  const [kind, ...rest] = check
  if (kind === 'and') return rest.flatMap((part) => named(part as unknown[]))
  if (kind === 'or') {
    const ways = rest.map((part) => named(part as unknown[]))
    // The one that gives least away: the network's own privilege rather than all of the system's.
    return ways.find((way) => way.some(({ privileges }) => privileges.includes('Sys.AccessNetwork'))) ?? ways[0]!
  }
  if (kind !== 'perm') return []
  const [path, privileges, ...options] = rest as [string, string[], ...unknown[]]
  const wanted = options.includes('any') ? [privileges] : privileges.map((one) => [one])
  return wanted.map((some) => ({ path: path.replace('{newid}', '{vmid}'), privileges: some }))
}

/** What a file's calls ask for by the schema. `beside`: calls that its helpers make. */
function asked(file: string, beside: string[] = []) {
  const text = readFileSync(new URL(`../../${file}.ts`, import.meta.url), 'utf8')
  const methods = [...text.matchAll(/\b(?:proxmox|client)\s*\.(\w+)\(/g)].map(([, method]) => method!)
  const reads = /\breadGuest\(/.test(text) ? ['guestConfig', 'guestState'] : []
  return [...new Set([...methods, ...reads, ...beside])].flatMap((method) =>
    (calls[method] ?? []).flatMap((call) => {
      const [verb = '', path = ''] = call.split(' ')
      const rule = schema.endpoints[path]?.[verb]?.permissions
      if (!schema.endpoints[path]?.[verb]) throw new Error(`the schema has no ${call}`)
      return rule?.check ? named(rule.check) : []
    }),
  )
}

const declares = (permissions: readonly Permission[], { path, privileges }: Asked) =>
  permissions.some(
    (permission) =>
      'path' in permission && permission.path === path && privileges.some((one) => permission.privileges.includes(one)),
  )

describe.each(own)('$path', (entry) => {
  const { read, act, access } = permissionsOf(entry)

  test('declares what its plan asks by the schema', () => {
    const plans = entry.command.workers ? ['nodeTime'] : []
    const lacking = asked(`commands/${entry.file.replaceAll(' ', '/')}`, plans).filter((one) => !declares(read, one))
    expect(lacking).toEqual([])
  })

  test('names only privileges that there are, and paths as the schema writes them', () => {
    for (const permission of [...read, ...act, ...access]) {
      if ('rootOnly' in permission) {
        const [verb = '', path = '', parameter] = permission.rootOnly.split(' ')
        expect(schema.endpoints[path]?.[verb], permission.rootOnly).toBeDefined()
        // Of other calls, only a parameter is reserved for root.
        if (parameter === undefined)
          expect(schema.endpoints[path]![verb]!.permissions, permission.rootOnly).toBeUndefined()
        continue
      }
      for (const privilege of permission.privileges) expect(BUILT_IN_ROLES.Administrator).toContain(privilege)
      expect(permission.path).toMatch(
        /^\/$|^\/(vms|nodes|storage|pool|sdn\/zones|access(\/(?:realm|groups))?)(\/\{\w+\})?$/,
      )
    }
  })
})

const workers = [...new Set(own.flatMap((entry) => entry.command.examples.flatMap(({ plans }) => plans ?? [])))]

const workerFiles = readdirSync(new URL('../../workers', import.meta.url), { recursive: true, encoding: 'utf8' }).map(
  (file) => file.replace(/\.ts$/, ''),
)

test.each(workers)('worker %s declares what its calls ask by the schema', (name) => {
  const worker = catalogue.worker(name)!
  expect(worker.permissions, 'quorum doctor cannot tell what it needs').toBeDefined()
  const permissions = [...baseJobPermissions, ...(worker.permissions ?? [])]
  expect(
    asked(`workers/${workerFiles.find((file) => basename(file) === name)}`, ['nodeTime']).filter(
      (one) => !declares(permissions, one),
    ),
  ).toEqual([])
})
