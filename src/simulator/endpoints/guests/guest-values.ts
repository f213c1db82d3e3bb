/**
 * Converts the parameters of a request that creates or updates a guest into the values that Proxmox would store.
 *
 * Proxmox doesn't return a value exactly as it was sent. It sorts tags and drive options, adds a MAC address to a
 * network card, and masks the cloud-init password. We imitate this so that a client which compares its request with the
 * result sees the same differences as on a real cluster.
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

/** Parameters of create and update requests that aren't configuration keys. */
const NON_CONFIG_PARAMS = new Set([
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

/** Returns whether the API schema has this configuration key, which means that a request can delete it. */
export const isConfigKey = (sim: SimCluster, key: string, type: GuestType = 'qemu') =>
  !NON_CONFIG_PARAMS.has(key) && findFacts(configSchema(sim, type), key) !== undefined

/** Extracts the configuration keys from the request, with their values in the form that Proxmox stores. */
export function readConfigKeys(ctx: Context, type: GuestType = 'qemu'): ConfigKeys {
  // `cdrom` is a shorthand for a CD-ROM drive at `ide2`.
  const { cdrom, ...otherParams } = ctx.params
  const params = cdrom === undefined ? otherParams : { ...otherParams, ide2: `${cdrom},media=cdrom` }
  const keys = Object.entries(params).filter(([name]) => !NON_CONFIG_PARAMS.has(name))
  return Object.fromEntries(
    keys.map(([name, value]) => [name, storedValue(ctx, type, name, Array.isArray(value) ? value.join(',') : value)]),
  )
}

/** Sorts and deduplicates tags, and by default lowercases them. Proxmox stores an empty list as a single space. */
function storedTags({ node }: NodeContext, tags: string): string {
  const isCaseSensitive = /case-sensitive=1/.test(String(node.config.options['tag-style']))
  return [...new Set(splitList(isCaseSensitive ? tags : tags.toLowerCase()))].sort().join(';') || ' '
}

/**
 * Validates and normalizes one value. Integers and booleans (0 or 1) are stored as numbers, while keys that allow
 * fractions and all other keys are stored as strings.
 */
function storedValue(context: NodeContext, type: GuestType, key: string, value: string | number): string | number {
  if (typeof value === 'number') {
    const allowsFractions = findFacts(configSchema(context.sim, type), key)?.type === 'number'
    return allowsFractions ? String(value) : value
  }

  if (key === 'tags') return storedTags(context, value)
  if (key === 'description') return value.trimEnd()
  if (key === 'cpu') checkCpu(value)
  if (key === 'sshkeys') checkPublicKeys(value)
  // The API never returns the password, so store only the mask.
  if (key === 'cipassword') return '**********'
  if (isNetKey(key)) return type === 'lxc' ? containerNet(context, value) : withMac(context, value)
  if (isDriveKey(key)) return printDrive(parseDrive(value))
  // `vmgenid=1` asks Proxmox to generate a new ID.
  return key === 'vmgenid' && value === '1' ? context.sim.random.uuid() : value
}

function checkCpu(value: string) {
  const { cputype } = parseProperties(value, 'cputype')
  if (cputype === undefined || cputype.startsWith('custom-') || CPU_VENDORS.has(cputype)) return
  const error = `Built-in cputype '${cputype}' is not defined (missing 'custom-' prefix?)`
  throw badParams({ cpu: `invalid format - ${error}\n` })
}

function checkPublicKeys(encoded: string) {
  const lines = decodeURIComponent(encoded).trim().split('\n')
  // Matches the start of a line such as `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5…`.
  const isPublicKey = (line: string) => /^(ssh|ecdsa|sk)-\S+ [\w+/=]{20}/.test(line)
  if (!lines.every(isPublicKey)) throw fail('SSH public key validation error')
}

/** Normalizes a VM's network card. Generates a MAC address if the card has none or `renew` is set. */
function withMac(context: NodeContext, value: string, options: { renew?: boolean } = {}): string {
  const net = parseNet(value)
  return printNet({ ...net, mac: (options.renew ? undefined : net.mac)?.toUpperCase() ?? newMac(context) })
}

/** Like `withMac`, but for a container: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01,type=veth`. */
function containerNet(context: NodeContext, value: string, options: { renew?: boolean } = {}): string {
  const { name, hwaddr, ...rest } = parseProperties(value)
  const mac = (options.renew ? undefined : hwaddr)?.toUpperCase() ?? newMac(context)
  return printProperties(`name=${name}`, { ...rest, hwaddr: mac, type: 'veth' })
}

function newMac({ sim, node }: NodeContext): string {
  const prefix = String(getVisibleConfig(node).options.mac_prefix ?? 'BC:24:11')
  const randomBytes = Array.from({ length: 6 - prefix.split(':').length }, () => sim.random.hex(2).toUpperCase())
  return [prefix, ...randomBytes].join(':')
}

export const withNewMacs = (context: NodeContext, keys: ConfigKeys): ConfigKeys =>
  Object.fromEntries(
    Object.entries(keys).map(([key, value]) => [key, isNetKey(key) ? renewMac(context, String(value)) : value]),
  )

/** Replaces a network card's MAC address. A value that starts with `name=` is a container's card. */
const renewMac = (context: NodeContext, value: string) =>
  value.startsWith('name=') ? containerNet(context, value, { renew: true }) : withMac(context, value, { renew: true })

/** Adapts stored keys for a response. Before Proxmox VE 9.0, the description is returned with an extra newline. */
export const toApiKeys = (sim: SimCluster, keys: ConfigKeys): ConfigKeys =>
  isPve9(sim) || keys.description === undefined ? keys : { ...keys, description: `${keys.description}\n` }

/** The QEMU version for each simulated Proxmox VE version. */
export const QEMU_VERSIONS = { '7.2': '6.2.0', '8.4': '9.2.0', '9.2': '10.0.13' }

/** Generates the keys that Proxmox adds to every new VM. */
export const identityKeys = (sim: SimCluster) => ({
  meta: `creation-qemu=${QEMU_VERSIONS[sim.pve.version]},ctime=${Math.floor(sim.clock.now())}`,
  smbios1: `uuid=${sim.random.uuid()}`,
  vmgenid: sim.random.uuid(),
})

/** Parses a request for a new disk, such as `local-lvm:32` (32 GiB). Returns `undefined` for any other drive. */
export function newDisk({ file }: Drive): { storage: string; gib: number } | undefined {
  const [, storage, gib] = /^([^/:\s]+):(\d+(?:\.\d+)?)$/.exec(file) ?? []
  return storage === undefined ? undefined : { storage, gib: Number(gib) }
}

/**
 * Returns the storage in a request for a new cloud-init drive (`STORAGE:cloudinit`), or `undefined` for other drives.
 */
export const newCloudinit = ({ file }: Drive) => /^([^/:\s]+):cloudinit$/.exec(file)?.[1]
