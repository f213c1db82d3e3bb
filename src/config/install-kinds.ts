/**
 * The schemas for `hosts[].install` in quorum.yaml. These settings are used to generate the answer file for an
 * unattended Proxmox installation.
 */
import { isIP } from 'node:net'
import type { z } from 'zod'
import { Secret } from '../core/secret.ts'
import { leaf, map, matching, oneOf, rejectValue } from './kinds.ts'
import { timeZone } from './people-kinds.ts'

/** The keyboard layouts that the Proxmox installer supports. */
export const keyboards =
  'de de-ch dk en-gb en-us es fi fr fr-be fr-ca fr-ch hu is it jp lt mk nl no pl pt pt-br se si tr'.split(' ')
export const filesystems = ['ext4', 'xfs', 'zfs-raid0', 'btrfs-raid0'] as const
export type Filesystem = (typeof filesystems)[number]

/** A password hash in a crypt(3) format that Debian accepts. We never give an installer the password itself. */
export const passwordHash = leaf(
  'the hash of a password',
  'Make it with: mkpasswd -m yescrypt, or openssl passwd -6, and take it from the environment or a file.',
  (text) => {
    if (!text.startsWith('$')) rejectValue('is no hash: a password itself is never handed to an installer')
    // The prefixes stand for SHA-512 (`$6$`), yescrypt (`$y$`), gost-yescrypt (`$gy$`) and scrypt (`$7$`).
    return /^\$(?:6|y|gy|7)\$[\x21-\x7e]{20,400}$/.test(text)
      ? new Secret(text)
      : rejectValue('must be a hash of crypt(3)')
  },
)

const address = leaf('an IP address', 'Write it as 10.0.0.1.', (text) => (isIP(text) ? text : undefined))
const serial = matching(
  /^[\x21-\x7e][\x20-\x7e]{0,126}$/,
  'a serial number',
  'Read it with: dmidecode -s system-serial-number',
)
const diskSerial = matching(
  /^[\w.+-]{3,128}$/,
  'the serial of a disk',
  'Read it with: udevadm info --query=property DISK',
)
const wwn = matching(
  /^0x[\da-f]{16,32}$/i,
  'the WWN of a disk',
  'Take ID_WWN_WITH_EXTENSION from: udevadm info --query=property DISK',
)

/**
 * Builds the schema for the `install` section. The caller supplies the schema for `passwordHash`, because only one kind
 * of process requires that secret.
 */
export const installMap = <H extends z.ZodType>(hash: H) =>
  map({
    serial,
    fqdn: matching(
      /^(?=.{4,253}$)[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)+$/i,
      'a name with its domain',
      'Write it as pve4.example.com.',
    ).optional(),
    keyboard: oneOf(...keyboards).optional(),
    country: matching(/^[a-z]{2}$/, 'a country in two letters', 'Write it as ec.').optional(),
    timezone: timeZone.optional(),
    mailto: matching(/^[^\s@]+@[^\s@]+$/, 'an e-mail address', 'Write it as admin@example.com.').optional(),
    passwordHash: hash,
    filesystem: oneOf(...filesystems).prefault('ext4'),
    // Keep only one identifier. cross-checks.ts reports an error unless exactly one of the two is given.
    disk: map({ serial: diskSerial.optional(), wwn: wwn.optional() }).transform(({ serial = '', wwn }) =>
      wwn === undefined ? { serial } : { wwn },
    ),
    cidr: matching(/^[\da-f.:]+\/\d{1,3}$/i, 'an address with its prefix', 'Write it as 10.0.0.4/24.').optional(),
    gateway: address.optional(),
    dns: address.optional(),
  })
