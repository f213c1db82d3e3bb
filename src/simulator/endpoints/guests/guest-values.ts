/**
 * The keys in the configuration of VMs and containers, and how Proxmox stores the values of a call.
 *
 * Proxmox does not return a value as it was sent. It sorts tags and the options of a drive, adds a MAC address to a
 * network card, and masks the cloud-init password. This is imitated, so that a client which compares its request with
 * the result meets the same differences as on a real cluster.
 */
import { badParams, fail } from '../../base/fault.ts'
import { parseProperties, printProperties, splitList } from '../../base/properties.ts'
import { type Drive, isDriveKey, isNetKey, parseDrive, parseNet, printDrive, printNet } from '../../model/drives.ts'
import type { ConfigKeys, GuestType } from '../../model/guests.ts'
import { getVisibleConfig, isPve9, type NodeContext, type SimCluster } from '../../model/model.ts'
import type { Context } from '../../requests/router.ts'
import { findFacts } from '../../schema/check.ts'
import { loadSchema } from '../../schema/load.ts'
import { CPU_VENDORS } from '../nodes/hardware.ts'

/** Parameters of create and update that are no configuration keys. */
const NOT_KEYS = new Set([
  'node',
  'vmid',
  'digest',
  'delete',
  'revert',
  'force',
  'skiplock',
  'background_delay',
  'pool',
  'start',
  'archive',
  'storage',
  'unique',
  'bwlimit',
  'live-restore',
  'import-working-storage',
  'ha-managed',
  'ostemplate',
  'restore',
  'password',
  'ssh-public-keys',
  'ignore-unpack-errors',
])

const configSchema = ({ pve }: SimCluster, type: GuestType) =>
  loadSchema(pve.version).endpoints[`/nodes/{node}/${type}/{vmid}/config`]?.PUT?.params ?? {}

/** Whether Proxmox knows the key, so that a call can delete it. */
export const isConfigKey = (sim: SimCluster, key: string, type: GuestType = 'qemu') =>
  !NOT_KEYS.has(key) && findFacts(configSchema(sim, type), key) !== undefined

/** The configuration keys among the parameters, with the values that Proxmox stores. */
export function readConfigKeys(ctx: Context, type: GuestType = 'qemu'): ConfigKeys {
  const { cdrom, ...otherParams } = ctx.params
  const params = cdrom === undefined ? otherParams : { ...otherParams, ide2: `${cdrom},media=cdrom` }
  const keys = Object.entries(params).filter(([name]) => !NOT_KEYS.has(name))
  return Object.fromEntries(
    keys.map(([name, value]) => [name, storedValue(ctx, type, name, Array.isArray(value) ? value.join(',') : value)]),
  )
}

/** Proxmox stores a blank for no tags. */
function storedTags({ node }: NodeContext, tags: string): string {
  const isCaseSensitive = /case-sensitive=1/.test(String(node.config.options['tag-style']))
  return [...new Set(splitList(isCaseSensitive ? tags : tags.toLowerCase()))].sort().join(';') || ' '
}

/** Integers and booleans are stored as numbers; fractions and all else as text. */
function storedValue(place: NodeContext, type: GuestType, key: string, value: string | number): string | number {
  if (typeof value === 'number') {
    const allowsFractions = findFacts(configSchema(place.sim, type), key)?.type === 'number'
    return allowsFractions ? String(value) : value
  }

  if (key === 'tags') return storedTags(place, value)
  if (key === 'description') return value.trimEnd()
  if (key === 'cpu') checkCpu(value)
  if (key === 'sshkeys') checkPublicKeys(value)
  // No call shows the password.
  if (key === 'cipassword') return '**********'
  if (isNetKey(key)) return type === 'lxc' ? containerNet(place, value) : withMac(place, value)
  if (isDriveKey(key)) return printDrive(parseDrive(value))
  return key === 'vmgenid' && value === '1' ? place.sim.random.uuid() : value
}

function checkCpu(value: string) {
  const { cputype } = parseProperties(value, 'cputype')
  if (cputype === undefined || cputype.startsWith('custom-') || CPU_VENDORS.has(cputype)) return
  const error = `Built-in cputype '${cputype}' is not defined (missing 'custom-' prefix?)`
  throw badParams({ cpu: `invalid format - ${error}\n` })
}

function checkPublicKeys(encoded: string) {
  const lines = decodeURIComponent(encoded).trim().split('\n')
  const isPublicKey = (line: string) => /^(ssh|ecdsa|sk)-\S+ [\w+/=]{20}/.test(line)
  if (!lines.every(isPublicKey)) throw fail('SSH public key validation error')
}

/** Adds a MAC address if there is none, or replaces the one that there is. */
function withMac(place: NodeContext, value: string, options: { renew?: boolean } = {}): string {
  const net = parseNet(value)
  return printNet({ ...net, mac: (options.renew ? undefined : net.mac)?.toUpperCase() ?? newMac(place) })
}

/** `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01,type=veth` */
function containerNet(place: NodeContext, value: string, options: { renew?: boolean } = {}): string {
  const { name, hwaddr, ...rest } = parseProperties(value)
  const mac = (options.renew ? undefined : hwaddr)?.toUpperCase() ?? newMac(place)
  return printProperties(`name=${name}`, { ...rest, hwaddr: mac, type: 'veth' })
}

function newMac({ sim, node }: NodeContext): string {
  const prefix = String(getVisibleConfig(node).options.mac_prefix ?? 'BC:24:11')
  const missing = Array.from({ length: 6 - prefix.split(':').length }, () => sim.random.hex(2).toUpperCase())
  return [prefix, ...missing].join(':')
}

export const withNewMacs = (place: NodeContext, keys: ConfigKeys): ConfigKeys =>
  Object.fromEntries(
    Object.entries(keys).map(([key, value]) => [key, isNetKey(key) ? renewMac(place, String(value)) : value]),
  )

const renewMac = (place: NodeContext, value: string) =>
  value.startsWith('name=') ? containerNet(place, value, { renew: true }) : withMac(place, value, { renew: true })

/** Before 9.0 a description is returned with an additional newline. */
export const toApiKeys = (sim: SimCluster, keys: ConfigKeys): ConfigKeys =>
  isPve9(sim) || keys.description === undefined ? keys : { ...keys, description: `${keys.description}\n` }

export const QEMU_VERSIONS = { '7.2': '6.2.0', '8.4': '9.2.0', '9.2': '10.0.13' }

/** The keys that Proxmox adds to every new VM. */
export const identityKeys = (sim: SimCluster) => ({
  meta: `creation-qemu=${QEMU_VERSIONS[sim.pve.version]},ctime=${Math.floor(sim.clock.now())}`,
  smbios1: `uuid=${sim.random.uuid()}`,
  vmgenid: sim.random.uuid(),
})

/** The requested new volume in `STORAGE:GIB`. */
export function newDisk({ file }: Drive): { storage: string; gib: number } | undefined {
  const [, storage, gib] = /^([^/:\s]+):(\d+(?:\.\d+)?)$/.exec(file) ?? []
  return storage === undefined ? undefined : { storage, gib: Number(gib) }
}

/** The storage of a requested new cloud-init drive, `STORAGE:cloudinit`. */
export const newCloudinit = ({ file }: Drive) => /^([^/:\s]+):cloudinit$/.exec(file)?.[1]
