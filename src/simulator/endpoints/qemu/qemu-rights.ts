/**
 * Checks the privileges that Proxmox requires for the individual keys of a VM's configuration, on top of those for the
 * endpoint itself.
 *
 * For example, `cores` needs `VM.Config.CPU` on the VM, and a new disk also needs `Datastore.AllocateSpace` on its
 * storage. Some values, such as a physical USB device or a path on the node, can only be set by `root@pam` with a login
 * ticket. No privilege grants that, so even root's API tokens are rejected.
 */
import { badParams, fail, forbidden } from '../../base/fault.ts'
import {
  isCdrom,
  isCloudinit,
  isDriveKey,
  isEmptyCdrom,
  isNetKey,
  isUnusedKey,
  listDrives,
  parseDrive,
} from '../../model/drives.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import type { Context } from '../../requests/router.ts'
import { newCloudinit, newDisk } from '../guests/guest-values.ts'
import { findStorage, splitVolid } from '../storage/storage-access.ts'
import { parseVolumeName } from '../storage/storage-types.ts'

const KEYS_BY_PRIVILEGE: Record<string, string> = {
  'VM.Config.CPU': 'cores cpu cpulimit cpuunits numa smp sockets vcpus affinity',
  'VM.Config.Memory': 'memory balloon shares hugepages keephugepages allow-ksm',
  'VM.Config.HWType':
    'acpi arch audio0 bios hotplug kvm machine scsihw smbios1 tablet vga watchdog rng0 tpmstate0 vmgenid ivshmem',
  'VM.Config.Options':
    'agent autostart boot description keyboard localtime migrate_downtime migrate_speed name onboot ostype protection reboot startdate startup tags tdf template freeze spice_enhancements vmstatestorage parallel amd-sev intel-tdx',
  'VM.Config.Disk': 'bootdisk vmstate',
  'VM.Config.Cloudinit': 'cicustom cipassword citype ciupgrade ciuser nameserver searchdomain sshkeys',
}

const PRIVILEGE_BY_KEY = new Map(
  Object.entries(KEYS_BY_PRIVILEGE).flatMap(([priv, keys]) => keys.split(' ').map((key) => [key, priv] as const)),
)

/** Throws if the request has any of these parameters and the caller isn't `root@pam`. */
export function checkRootOnly(ctx: Context, ...names: string[]) {
  const name = names.find((candidate) => ctx.params[candidate] !== undefined)
  if (name !== undefined && !ctx.isRoot) throw badParams({ [name]: 'Only root may use this option.' })
}

/** Throws for the first key that the caller may not change. For a new VM, privileges on its `pool` count too. */
export function checkKeys(ctx: Context, vmid: number, keys: ConfigKeys, pool?: string) {
  if (ctx.isRoot) return
  for (const [key, value] of Object.entries(keys)) {
    const privs = privilegesFor(key, String(value))
    if (privs === 'root-only') throw fail(rootOnlyText(key))

    const isAllowedByPool = pool !== undefined && privs.some((priv) => ctx.can(`/pool/${pool}`, priv))
    if (!isAllowedByPool) ctx.checkAny(`/vms/${vmid}`, ...privs)
  }
}

/** Requires `Sys.Modify` to set `startup`, because the start order affects the node. Containers have no such check. */
export function checkStartOrder(ctx: Context, keys: ConfigKeys) {
  if (keys.startup !== undefined) ctx.check('/', 'Sys.Modify')
}

/** Returns the privileges that allow setting the key to this value. Any one of them is enough. */
function privilegesFor(key: string, value: string): string[] | 'root-only' {
  if (isDriveKey(key)) return [isCdrom(parseDrive(value)) ? 'VM.Config.CDROM' : 'VM.Config.Disk']
  if (isUnusedKey(key)) return ['VM.Config.Disk']
  if (/^numa\d+$/.test(key)) return ['VM.Config.HWType']
  if (isNetKey(key) || /^ipconfig\d+$/.test(key)) return ['VM.Config.Network']
  // Serial, USB and PCI keys are root-only unless the value is virtual or a mapping. An empty value is a removal.
  if (/^serial\d+$/.test(key) && (value === 'socket' || value === '')) return ['VM.Config.HWType']
  if (/^(usb|hostpci)\d+$/.test(key) && /(^|,)(mapping=|host=spice|spice)/.test(value)) return ['VM.Config.HWType']

  const priv = PRIVILEGE_BY_KEY.get(key)
  if (priv === 'VM.Config.Cloudinit') return [priv, 'VM.Config.Network']
  return priv === undefined ? 'root-only' : [priv]
}

function rootOnlyText(key: string): string {
  const text = `only root can set '${key}' config`
  if (/^(serial|usb)\d+$/.test(key)) return `${text} for real devices`
  if (key.startsWith('hostpci')) return `${text} for non-mapped devices`
  return text
}

/** Throws if a drive refers to an invalid storage or volume name, or to one that the caller may not use. */
export function checkDrives(ctx: Context, vmid: number, keys: ConfigKeys) {
  for (const [key, value] of Object.entries(keys)) {
    const drive = parseDrive(String(value))
    if (!isDriveKey(key) || isEmptyCdrom(drive)) continue
    if (newCloudinit(drive) !== undefined) checkOnlyCloudinit(ctx, vmid, key)

    // A drive is a request for a new disk (`local-lvm:32`), an existing volume, or a path on the node.
    const storage = newDisk(drive)?.storage ?? newCloudinit(drive)
    if (storage !== undefined) {
      checkNewDisk(ctx, storage)
      const source = drive.options['import-from']
      if (source === undefined) continue
      checkVolume(ctx, vmid, source)
      checkImport(ctx, key, source, newDisk(drive)?.gib)
    } else if (!drive.file.startsWith('/')) {
      checkVolume(ctx, vmid, drive.file)
    } else if (!ctx.isRoot) {
      throw fail(`Only root can pass arbitrary filesystem paths.`)
    }
  }
}

function checkImport({ config }: Context, key: string, source: string, sizeGiB: number | undefined): void {
  if (sizeGiB !== 0) {
    throw badParams({ [key]: `'import-from' requires special syntax - use <storage ID>:0,import-from=<source>` })
  }

  const [storage, name] = splitVolid(source)
  const { content } = parseVolumeName(findStorage(config, storage), name)
  if (content === 'images' || content === 'import') return
  throw badParams({ [key]: `${source} has wrong type '${content}' - needs to be 'images' or 'import'` })
}

/** Throws if the VM already has a cloud-init drive under a different key. */
function checkOnlyCloudinit({ config }: Context, vmid: number, key: string) {
  const other = listDrives(config.guests.get(vmid)?.keys ?? {}).find(({ drive }) => isCloudinit(drive))
  if (other && other.key !== key) throw fail(`${key} - cloud-init drive is already attached at '${other.key}'`)
}

function checkNewDisk(ctx: Context, storage: string) {
  if (!ctx.isRoot) ctx.check(`/storage/${storage}`, 'Datastore.AllocateSpace')
  if (findStorage(ctx.config, storage).content.includes('images')) return
  throw badParams({ storage: `storage '${storage}' does not support vm images` })
}

/**
 * Throws unless the caller may use the volume. A name that isn't valid for the storage fails with an error such as
 * `unable to parse directory volume name 'abc'`.
 */
function checkVolume(ctx: Context, vmid: number, volid: string) {
  const [storage, name] = splitVolid(volid)
  const { vmid: owner, content } = parseVolumeName(findStorage(ctx.config, storage), name)
  if (ctx.can(`/storage/${storage}`, 'Datastore.Allocate')) return
  if (owner === vmid && content === 'images') return ctx.check(`/vms/${vmid}`, 'VM.Config.Disk')
  ctx.checkAny(`/storage/${storage}`, 'Datastore.AllocateSpace', 'Datastore.Audit')
}

/** Throws unless the caller has `SDN.Use` on each network card's bridge, as required since Proxmox VE 8.0. */
export function checkBridges(ctx: Context, keys: ConfigKeys) {
  if (ctx.sim.pve.version === '7.2' || ctx.isRoot) return
  for (const [key, value] of Object.entries(keys)) {
    const bridge = isNetKey(key) ? /(?:^|,)bridge=([^,]+)/.exec(String(value))?.[1] : undefined
    const zone = ctx.node.vnets?.find(({ name }) => name === bridge)?.zone ?? 'localnetwork'
    if (bridge !== undefined) ctx.check(`/sdn/zones/${zone}/${bridge}`, 'SDN.Use')
  }
}

/**
 * Throws unless the caller may give a clone the devices of its source, as required since Proxmox VE 8.0. A device of
 * the node needs `root@pam`, and a mapped one needs `Mapping.Use`.
 */
export function checkDeviceAccess(ctx: Context, keys: ConfigKeys) {
  if (ctx.sim.pve.version === '7.2' || ctx.isRoot) return
  for (const [key, value] of Object.entries(keys)) {
    const text = String(value)
    if (/^virtiofs\d/.test(key))
      ctx.check(`/mapping/dir/${/(?:^|,)(?:dirid=)?([^,=]+)(?:,|$)/.exec(text)?.[1]}`, 'Mapping.Use')
    if (key === 'rng0' && text.includes('/dev/hwrng')) ctx.check('/mapping/hwrng', 'Mapping.Use')
    if (!/^(?:usb|hostpci)\d/.test(key)) continue

    if (privilegesFor(key, text) === 'root-only') throw fail(rootOnlyText(key))
    const mapping = /mapping=([^,]+)/.exec(text)?.[1]
    if (mapping) ctx.check(`/mapping/${key.startsWith('usb') ? 'usb' : 'pci'}/${mapping}`, 'Mapping.Use')
  }
}

/** Throws a 403 error, `(pool 'x' does not exist)`, if a pool is given and doesn't exist. */
export function checkPool(ctx: Context, pool: string | undefined) {
  if (pool === undefined || ctx.config.access.pools.has(pool)) return
  throw forbidden(`pool '${pool}' does not exist`)
}
