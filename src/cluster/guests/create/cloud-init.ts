/**
 * Support for VMs that use cloud-init: the list of official cloud images, and parsing of the public SSH keys that users
 * paste into the chat.
 *
 * A cloud image is a preinstalled system without any login. On boot, cloud-init reads the user name, keys and IP
 * address from a small disc that Proxmox generates from the VM's configuration. A key that was truncated in the chat
 * would lock the user out, so we decode each key to check that it is complete.
 */

import { UserError } from '../../../core/errors.ts'
import { redactedPlaceholder } from '../../../core/redact.ts'
import { parseConfig } from '../config/parse.ts'
import { type GuestFacts, guestTitle } from '../guest.ts'

const debianImages = 'https://cloud.debian.org/images/cloud'

/**
 * The latest official image of each distribution. `user` is its default login, and `hasAgent` says whether it includes
 * the QEMU guest agent, which reports the VM's IP address.
 */
export const cloudImages = {
  'debian-13': { user: 'debian', hasAgent: false, url: `${debianImages}/trixie/latest/debian-13-generic-amd64.qcow2` },
  'debian-12': {
    user: 'debian',
    hasAgent: false,
    url: `${debianImages}/bookworm/latest/debian-12-generic-amd64.qcow2`,
  },
  'ubuntu-24.04': {
    user: 'ubuntu',
    hasAgent: false,
    url: 'https://cloud-images.ubuntu.com/noble/current/noble-server-cloudimg-amd64.img',
  },
  'almalinux-9': {
    user: 'almalinux',
    hasAgent: true,
    url: 'https://repo.almalinux.org/almalinux/9/cloud/x86_64/images/AlmaLinux-9-GenericCloud-latest.x86_64.qcow2',
  },
}
type CloudImage = keyof typeof cloudImages
export const cloudImageNames = Object.keys(cloudImages) as [CloudImage, ...CloudImage[]]
export const isCloudImage = (name: string): name is CloudImage => Object.hasOwn(cloudImages, name)

/**
 * Throws if the user or network settings wouldn't reach the VM. That happens if it has no cloud-init drive, or if a
 * custom snippet file replaces everything that Proxmox would generate for that part.
 * @throws UserError `no-cloud-init`, `user-from-snippet`, `network-from-snippet`
 */
export function requireCloudInit({ config, guest }: GuestFacts, part: 'user' | 'network'): void {
  const { cloudInit, snippets } = parseConfig(config)
  if (!cloudInit) throw new UserError('no-cloud-init', { guest: guestTitle(guest) })

  const snippet = snippets.find((candidate) => candidate.part === part)
  if (!snippet) return

  const values = { guest: guestTitle(guest), snippet: snippet.volid }
  throw new UserError(part === 'user' ? 'user-from-snippet' : 'network-from-snippet', values)
}

/** Returns whether cloud-init reads this configuration key on boot. Proxmox doesn't list such changes as pending. */
export const isCloudInitKey = (key: string): boolean => /^(?:ciuser|sshkeys|ipconfig\d+)$/.test(key)

/** The number of fields in a public key of each type, including the type name (RFC 4253, 5656 and 8709). */
const fieldCounts: Record<string, number> = {
  'ssh-ed25519': 2,
  'ssh-rsa': 3,
  'ecdsa-sha2-nistp256': 3,
  'ecdsa-sha2-nistp384': 3,
  'ecdsa-sha2-nistp521': 3,
  'sk-ssh-ed25519@openssh.com': 3,
  'sk-ecdsa-sha2-nistp256@openssh.com': 4,
}

/**
 * Extracts the public SSH keys from pasted text, and returns them one per line, without their comments.
 * @throws UserError `private-key`, or `bad-key` if the text contains no key or a truncated one
 */
export function parseSshKeys(text: string): string {
  // A private key in PEM format has already been redacted when the text arrived.
  const isSecret = text.includes('PRIVATE KEY') || text.trim().startsWith(redactedPlaceholder)
  if (isSecret) throw new UserError('private-key', { arg: 'key' })

  // The base64 data of every key starts with `AAAA`. If there is no match, use an empty key so that `bad-key` is
  // thrown.
  const encodedKeys = text.match(/\bAAAA[A-Za-z0-9+/]+={0,2}/g) ?? ['']
  return encodedKeys.map(formatSshKey).join('\n')
}

/** Validates a base64-encoded key and returns it as `TYPE BASE64`. The type is the first field of the decoded key. */
function formatSshKey(encoded: string): string {
  const fields = splitFields(Buffer.from(encoded, 'base64'))
  const type = String(fields[0])
  if (fields.length !== fieldCounts[type]) throw new UserError('bad-key', { arg: 'key' })

  return `${type} ${encoded}`
}

const lengthPrefixBytes = 4

/** Splits a decoded key into its length-prefixed fields. Returns an empty array if the lengths don't add up. */
function splitFields(key: Buffer): Buffer[] {
  const fields: Buffer[] = []
  let end = 0
  while (end + lengthPrefixBytes <= key.length) {
    const start = end + lengthPrefixBytes
    end = start + key.readUInt32BE(end)
    fields.push(key.subarray(start, end))
  }
  return end === key.length ? fields : []
}

/** Shortens each key to its type and last eight characters, such as `ssh-ed25519 …HItV6/T+`, for display. */
export const describeSshKeys = (keys: string): string => keys.trim().replace(/AAAA\S*(\S{8})/g, '…$1')
