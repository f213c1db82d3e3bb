/**
 * Validates values against Proxmox's named formats for the simulator, using Proxmox's own error messages.
 *
 * The API schema often gives only a format's name, such as `pve-vmid` or `pve-storage-id`, while the actual rule is in
 * Proxmox's Perl code. This file reimplements those rules, and `addresses.ts` has the ones for network addresses. Some
 * are looser than the original. For example, a calendar event is only checked for the shape of its parts.
 */
import { splitList } from '../base/properties.ts'
import { ADDRESS_FORMATS, checkBy, checkPattern, type FormatCheck } from './addresses.ts'

/** Every privilege that exists in any version from 7.2 to 9.2. */
const PRIVILEGES = new Set(
  `Datastore.Allocate Datastore.AllocateSpace Datastore.AllocateTemplate Datastore.Audit Group.Allocate Mapping.Audit
  Mapping.Modify Mapping.Use Permissions.Modify Pool.Allocate Pool.Audit Realm.Allocate Realm.AllocateUser SDN.Allocate
  SDN.Audit SDN.Use Sys.AccessNetwork Sys.Audit Sys.Console Sys.Incoming Sys.Modify Sys.PowerMgmt Sys.Syslog User.Modify
  VM.Allocate VM.Audit VM.Backup VM.Clone VM.Config.CDROM VM.Config.CPU VM.Config.Cloudinit VM.Config.Disk
  VM.Config.HWType VM.Config.Memory VM.Config.Network VM.Config.Options VM.Console VM.GuestAgent.Audit
  VM.GuestAgent.FileRead VM.GuestAgent.FileSystemMgmt VM.GuestAgent.FileWrite VM.GuestAgent.Unrestricted VM.Migrate
  VM.Monitor VM.PowerMgmt VM.Replicate VM.Snapshot VM.Snapshot.Rollback`.split(/\s+/),
)

/** Matches `STORAGE:NAME`, such as `local-lvm:vm-100-disk-0`. */
const isVolumeId = (text: string) => /^[a-z][a-z0-9_.-]*[a-z0-9]:.+$/i.test(text)
const volumeError = (value: string) => `unable to parse volume ID '${value}'`

const checkBridgeId = checkPattern(/^[-_.\w]+$/, (value) => `invalid bridge ID '${value}'`)
/** Checks a node name with an optional priority, such as `pve1:2`. */
const checkHaNode = checkPattern(
  /^[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?(:\d+)?$/,
  'value does not look like a valid ha group node',
)

const NAMED_FORMATS: Readonly<Record<string, FormatCheck>> = {
  ...ADDRESS_FORMATS,
  string: () => undefined,
  urlencoded: checkPattern(/^[-%a-zA-Z0-9_.!~*'()]*$/, (value) => `invalid urlencoded string: ${value}`),
  'pve-configid': checkPattern(/^[a-z][a-z0-9_-]+$/i, (value) => `invalid configuration ID '${value}'`),
  'pve-vmid': checkPattern(/^[1-9][0-9]{2,8}$/, 'value does not look like a valid VM ID'),
  'pve-storage-id': checkStorageId,
  'pve-storage-vgname': checkPattern(
    /^[a-z0-9][a-z0-9_.-]*[a-z0-9]$/i,
    (value) => `lvm name '${value}' contains illegal characters`,
  ),
  'pve-storage-path': checkPattern(/^\/[^;()]+/, 'value does not look like a valid absolute path'),
  'pve-storage-content': checkPattern(
    /^(images|rootdir|vztmpl|iso|backup|snippets|import|none)$/,
    (value) => `invalid content type '${value}'`,
  ),
  'pve-bridge-id': checkBridgeId,
  'pve-volume-id': checkBy(isVolumeId, volumeError),
  'pve-volume-id-or-qm-path': checkBy(
    (value) => value === 'none' || value === 'cdrom' || value.startsWith('/') || isVolumeId(value),
    volumeError,
  ),
  'pve-volume-id-or-absolute-path': checkBy((value) => value.startsWith('/') || isVolumeId(value), volumeError),
  'pve-userid': checkUserId,
  'pve-tokenid': checkPattern(
    /^[^\s:/]+@[A-Za-z][A-Za-z0-9._-]+![A-Za-z][A-Za-z0-9._-]+$/,
    (value) => `value '${value}' does not look like a valid token ID`,
  ),
  'pve-realm': checkPattern(/^[A-Za-z][A-Za-z0-9._-]+$/, 'value does not look like a valid realm'),
  'pve-groupid': checkPattern(/^[A-Za-z0-9._-]+$/, (value) => `group name '${value}' contains invalid characters`),
  'pve-roleid': checkPattern(/^[A-Za-z0-9._-]+$/, (value) => `role name '${value}' contains invalid characters`),
  'pve-poolid': checkPattern(
    /^[A-Za-z0-9._-]+(\/[A-Za-z0-9._-]+){0,2}$/,
    (value) => `pool name '${value}' contains invalid characters`,
  ),
  'pve-priv': checkBy(
    (value) => PRIVILEGES.has(value),
    (value) => `invalid privilege '${value}'`,
  ),
  'pve-ha-resource-id': checkPattern(/^[a-z]+:\S+$/, 'value does not look like a valid ha resource id'),
  'pve-ha-resource-or-vm-id': checkPattern(/^([a-z]+:\S+|\d+)$/, 'value does not look like a valid ha resource id'),
  'pve-ha-node': checkHaNode,
  'pve-ha-group-node': checkHaNode,
  'pve-tag': checkPattern(/^[a-z0-9_][a-z0-9_+.-]*$/i, 'invalid characters in tag'),
  'pve-startup-order': checkBy(isStartupOrder, 'unable to parse startup options'),
  'pve-hotplug-features': checkHotplugFeatures,
  'pve-qm-bootdev': checkBy(isBootDevice, (value) => `invalid boot device '${value}'`),
  'pve-qm-bootdisk': checkBy(isDisk, (value) => `invalid boot disk '${value}'`),
  'pve-phys-bits': checkBy(
    (value) => value === 'host' || (/^\d+$/.test(value) && Number(value) >= 8 && Number(value) <= 64),
    "value must be an integer between 8 and 64 or 'host'",
  ),
  'disk-size': checkPattern(/^\d+(\.\d+)?[KMGT]?$/, (value) => `value does not look like a valid disk size: ${value}`),
  'storage-pair': (value) => pairError(value, checkStorageId),
  'bridge-pair': (value) => pairError(value, checkBridgeId),
  'pve-calendar-event': checkBy(
    isCalendarEvent,
    (value) => `invalid calendar event '${value}' - unable to parse calendar event\n`,
  ),
  'pve-day-of-week': checkPattern(/^(mon|tue|wed|thu|fri|sat|sun)$/, (value) => `invalid day '${value}'`),
  'pve-task-status-type': checkPattern(/^(ok|error|warning|unknown)$/i, (value) => `invalid status '${value}'`),
  'ldap-simple-attr': checkPattern(
    /^[a-zA-Z0-9]+$/,
    (value) => `value '${value}' does not look like a simple ldap attribute name`,
  ),
}

/**
 * Validates `text` against a named format. Returns Proxmox's error message with its trailing newline, or `undefined` if
 * the text is valid or we don't know the format.
 *
 * The format `X-list` is a list of X, separated by commas, semicolons or whitespace. `X-opt` is an X or an empty
 * string.
 */
export function formatError(format: string, text: string): string | undefined {
  // Split a name such as `pve-node-list` into the base format `pve-node` and the suffix `list`.
  const [, name = format, suffix] = /^(.*?)(?:-(list|opt))?$/.exec(format) ?? []
  const check = Object.hasOwn(NAMED_FORMATS, name) ? NAMED_FORMATS[name] : undefined
  if (!check) return undefined
  const error =
    suffix === undefined
      ? check(text)
      : partsOf(suffix, text)
          .map(check)
          .find((found) => found !== undefined)
  return error === undefined ? undefined : `${error}\n`
}

/** Returns the values to validate: each item for `list`, and for `opt` the text itself unless it is empty. */
function partsOf(kind: string, text: string): string[] {
  return kind === 'list' ? splitList(text) : [text].filter((part) => part !== '')
}

function checkStorageId(value: string): string | undefined {
  if (value.length < 2) return `storage ID '${value}' cannot be shorter than 2 characters`
  if (!/^[a-z][a-z0-9_.-]*[a-z0-9]$/i.test(value)) return `storage ID '${value}' contains illegal characters`
  return undefined
}

function checkUserId(value: string): string | undefined {
  if (value.length < 3) return `user name '${value}' is too short`
  if (value.length > 64) return `user name '${value}' is too long (${value.length} > 64)`
  return /^[^\s:/]+@[A-Za-z][A-Za-z0-9._-]+$/.test(value)
    ? undefined
    : `value '${value}' does not look like a valid user name`
}

/** Checks one entry of a storage or bridge mapping, which is `1`, `TARGET` or `SOURCE:TARGET`. */
function pairError(entry: string, check: FormatCheck): string | undefined {
  if (entry === '1') return undefined
  const ids = /^[^:]+:[^:]+$/.test(entry) ? entry.split(':') : [entry]
  const error = ids.map(check).find((found) => found !== undefined)
  return error === undefined ? undefined : `entry '${entry}' contains invalid ID - ${error}\n\n`
}

/** Checks a guest's `startup` option, such as `order=1,up=30,down=60`. */
function isStartupOrder(text: string): boolean {
  if (text === '' || text === '0') return false
  return text.split(',').every((part) => part.trim() === '' || /^((order=)?\d+|up=\d+|down=\d+)$/.test(part))
}

/**
 * Checks a schedule such as `mon..fri 02:30`, `0/6:15` or `daily`. Each space-separated part must look like weekdays, a
 * keyword, or a date or time.
 */
function isCalendarEvent(text: string): boolean {
  const day = /(mon|tue|wed|thu|fri|sat|sun)[a-z]*/.source
  const days = new RegExp(`^${day}((,|\\.\\.|-)${day})*$`, 'i')
  const word = /^(minutely|hourly|daily|weekly|monthly|quarterly|semiannually|semi-annually|yearly|annually)$/
  const dateOrTime = /^[\d*/.,~]+([-:][\d*/.,~]+){0,2}$/
  const parts = text.split(/\s+/).filter((part) => part !== '')
  return parts.length > 0 && parts.every((part) => days.test(part) || word.test(part) || dateOrTime.test(part))
}

function checkHotplugFeatures(text: string): string | undefined {
  if (text === '0' || text === '1') return undefined
  const invalid = partsOf('list', text).find((part) => !/^(network|disk|cpu|memory|usb|cloudinit)$/.test(part))
  return invalid === undefined ? undefined : `invalid hotplug feature '${invalid}'`
}

/** The highest slot number on each bus. */
const DISKS: Readonly<Record<string, number>> = { ide: 3, scsi: 30, virtio: 15, sata: 5 }
const DEVICES: Readonly<Record<string, number>> = { ...DISKS, net: 31, usb: 13, hostpci: 15 }

/** Returns whether the text is a valid slot of one of these buses, such as `scsi30`. */
const isSlotOf = (devices: Readonly<Record<string, number>>, text: string) => {
  const [, stem = '', index] = /^([a-z]+)(0|[1-9]\d*)$/.exec(text) ?? []
  return Object.hasOwn(devices, stem) && Number(index) <= (devices[stem] ?? -1)
}

function isBootDevice(text: string): boolean {
  return isSlotOf(DEVICES, text)
}

function isDisk(text: string): boolean {
  return isSlotOf(DISKS, text) || text === 'efidisk0' || text === 'tpmstate0'
}
