/**
 * Writes the answer file with which Proxmox's automatic installer sets up a host without a person at its console.
 *
 * The file is TOML, and names the host, its root password hash, its network and the disk to erase. The installer
 * fetches it when it boots, and reports to the webhook in the file when it has finished.
 *
 * The spelling of the keys depends on the installer's release (hyphens from 9.0, underscores before), and it
 * stops at a key that it does not accept. So every file is checked against the schema at the end of this module before
 * it is sent.
 */
import { stringify } from 'smol-toml'
import { z } from 'zod'
import { type Filesystem, keyboards } from '../../../config/install-kinds.ts'
import { createErrorFactory } from '../../../core/errors.ts'
import type { Secret } from '../../../core/secret.ts'
import type { InstallSettings } from './install.ts'
import { hasInstallerZone, isInstallerCountry, toInstallerZone } from './places.ts'
import { installEn } from './texts.ts'

/** These errors are shown in the message about the installation, which has no next step. */
const misfitError = createErrorFactory({
  'installer-too-old': { says: installEn.why['installer-too-old'] },
  'answer-misfit': { says: installEn.why['answer-misfit'] },
  'partial-wwn': { says: installEn.why['partial-wwn'] },
} as const)

/** Everything that the answer file of one host contains. */
export interface Install extends InstallSettings {
  /** A hash in crypt(3) format: `$6$…`, `$y$…`. */
  passwordHash: Secret
  filesystem: Filesystem
  disk: { serial: string } | { wwn: string }
  /** MAC of the network interface that gets the address. */
  mac: string
}

/** Where the host reports that its installation has ended. */
interface ReportTarget {
  url: string
  fingerprint: string | undefined
}

/**
 * The answer file for Proxmox's automatic installer, with the keys of its release. The disk is selected by its serial
 * number or WWN and the network interface by its MAC, so that a host with other hardware reports an error instead of
 * erasing the wrong disk.
 * @param release absent if the installer does not report it
 * @throws UserError `installer-too-old`, `partial-wwn`, and `answer-misfit` for a value that this release does not accept
 */
export function buildAnswerFile(
  install: Install,
  reportTo: ReportTarget,
  release: Release = { major: 8, minor: 3 },
): string {
  // Older installers do not accept a password hash, but only the password itself, which Quorum never sends.
  if (release.major < 8 || (release.major === 8 && release.minor < 3)) {
    throw misfitError('installer-too-old', { release: `${release.major}.${release.minor}`, oldest: '8.3' })
  }

  const { fqdn, keyboard, country, timezone, mailto, passwordHash } = install
  const answer = spellKeysFor(release, {
    global: {
      keyboard,
      country,
      fqdn,
      mailto,
      timezone: toInstallerZone(timezone),
      'root-password-hashed': passwordHash.reveal(),
      'reboot-on-error': false,
    },
    network: buildNetworkSection(install),
    'disk-setup': buildDiskSection(install),
    'post-installation-webhook': buildWebhookSection(reportTo),
  })

  const validation = answerSchema(release).safeParse(answer)
  if (validation.success) return stringify(answer)

  // The refusal names only the key, because the value may be the password hash.
  const [issue] = validation.error.issues
  throw misfitError('answer-misfit', { place: issue?.path.join('.') || (issue?.message ?? '') })
}

type Section = Record<string, unknown>

function buildNetworkSection({ cidr, gateway, dns, mac }: Install): Section {
  if (cidr === undefined) return { source: 'from-dhcp' }
  return { source: 'from-answer', cidr, gateway, dns, filter: { ID_NET_NAME_MAC: `*${mac.replaceAll(':', '')}` } }
}

/**
 * `filter-match` keeps its default, `any`. With `all`, an installation on ZFS or Btrfs also erases every disk that lacks
 * the filter's property, such as a USB disk without a WWN.
 */
function buildDiskSection({ filesystem, disk }: Install): Section {
  const [type, raid] = filesystem.split('-') as [string, string | undefined]
  const section: Section = {
    filesystem: type,
    filter: buildDiskFilter(disk),
  }
  if (raid !== undefined) section[type] = { raid }
  return section
}

/** The installer compares with udev's value, which is in lower case. */
function buildDiskFilter(disk: Install['disk']): Record<string, string> {
  if ('serial' in disk) return { ID_SERIAL_SHORT: disk.serial }

  if (!isWholeWwn(disk.wwn)) throw misfitError('partial-wwn', { wwn: disk.wwn })
  return { ID_WWN_WITH_EXTENSION: disk.wwn.toLowerCase() }
}

/**
 * A WWN that begins with 6 has 32 digits, and others have 16. Of the 32, udev's `ID_WWN` has only the first half, which
 * all volumes of a RAID controller or an array may share.
 */
export const isWholeWwn = (wwn: string): boolean => /^0x(?:[\da-f]{32}|(?!6)[\da-f]{16})$/i.test(wwn)

function buildWebhookSection({ url, fingerprint }: ReportTarget): Section {
  const section: Section = { url }
  if (fingerprint !== undefined) section['cert-fingerprint'] = fingerprint
  return section
}

function spellKeysFor(release: Release, sections: Record<string, Section>): Record<string, Section> {
  const spellSection = (section: Section): Section =>
    Object.fromEntries(Object.entries(section).map(([key, value]) => [keyFor(key, release), value]))
  return Object.fromEntries(Object.entries(sections).map(([name, section]) => [name, spellSection(section)]))
}

export interface Release {
  major: number
  minor: number
}

/** Since 9.0 keys are written with hyphens, before with underscores. */
export const keyFor = (key: string, release: Release): string => (release.major >= 9 ? key : key.replaceAll('-', '_'))

const address = z.union([z.ipv4(), z.ipv6()])
const udevProperties = z.record(z.string().regex(/^[A-Z][A-Z0-9_]*$/), z.string().min(1))
const singleDisk = z.strictObject({ raid: z.literal('raid0') })

/**
 * The keys that Quorum writes into the answer file of Proxmox's automatic installer, by section, with their documented
 * values (pve.proxmox.com/wiki/Automated_Installation). The installer stops at anything else, so a file is checked first.
 */
export const answerKeys = {
  global: {
    keyboard: z.enum(keyboards),
    country: z.string().refine(isInstallerCountry),
    fqdn: z.string().regex(/^(?=.{3,253}$)[a-z0-9-]{1,63}(?:\.[a-z0-9-]{1,63})+$/i),
    mailto: z.string().regex(/^[^\s@]+@[^\s@]+$/),
    timezone: z.string().refine(hasInstallerZone),
    'root-password-hashed': z.string().regex(/^\$/),
    'reboot-on-error': z.boolean(),
  },
  network: {
    source: z.literal('from-answer'),
    cidr: z.string().regex(/^[\da-f.:]+\/\d{1,3}$/i),
    gateway: address,
    dns: address,
    filter: udevProperties,
  },
  'disk-setup': {
    filesystem: z.enum(['ext4', 'xfs', 'zfs', 'btrfs']),
    filter: udevProperties,
    zfs: singleDisk.optional(),
    btrfs: singleDisk.optional(),
  },
  'post-installation-webhook': {
    url: z.url({ protocol: /^https?$/ }),
    'cert-fingerprint': z
      .string()
      .regex(/^(?:[\dA-F]{2}:){31}[\dA-F]{2}$/i)
      .optional(),
  },
} satisfies Record<string, Record<string, z.ZodType>>

export function answerSchema(release: Release): z.ZodType {
  const buildSectionSchema = (keys: Record<string, z.ZodType>) =>
    z.strictObject(Object.fromEntries(Object.entries(keys).map(([key, value]) => [keyFor(key, release), value])))
  return z.strictObject({
    global: buildSectionSchema(answerKeys.global),
    network: z.union([z.strictObject({ source: z.literal('from-dhcp') }), buildSectionSchema(answerKeys.network)]),
    'disk-setup': buildSectionSchema(answerKeys['disk-setup']).refine((disk) =>
      ['zfs', 'btrfs'].every((name) => (disk[name] !== undefined) === (disk.filesystem === name)),
    ),
    'post-installation-webhook': buildSectionSchema(answerKeys['post-installation-webhook']),
  })
}
