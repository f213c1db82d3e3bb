/**
 * What VMs with cloud-init need: the official cloud images, and the public SSH keys that people paste.
 *
 * A cloud image is an installed system without a login. At its start the program cloud-init reads the user, keys and
 * address from a small disc that Proxmox generates from the VM's configuration. So a key that was cut off in the chat
 * would lock its owner out, and each key is decoded to check that it is complete.
 */
import { UserError } from '../../../core/errors.ts'
import { parseConfig } from '../config/parse.ts'
import { type GuestFacts, guestTitle } from '../guest.ts'

const debianImages = 'https://cloud.debian.org/images/cloud'

/** The newest official image of each system. `hasAgent`: it contains the QEMU guest agent, which reports the IP address. */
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
 * Checks that Proxmox will pass this part of the settings on. A snippet replaces all that it would generate for its part.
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

/** Keys of the configuration that cloud-init reads when the VM starts. Proxmox does not list them as pending. */
export const isCloudInitKey = (key: string): boolean => /^(?:ciuser|sshkeys|ipconfig\d+)$/.test(key)

/** How many fields a public key of each type has, the name of the type included (RFC 4253, 5656, 8709). */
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
 * The public SSH keys in a text, one on each line and without their comments.
 * @throws UserError `private-key`; `bad-key` if there is none, or if one was cut off
 */
export function parseSshKeys(text: string): string {
  if (text.includes('PRIVATE KEY')) throw new UserError('private-key', { arg: 'key' })

  // A text without any key is treated like one empty key, which is refused.
  const encodedKeys = text.match(/\bAAAA[A-Za-z0-9+/]+={0,2}/g) ?? ['']
  return encodedKeys.map(formatSshKey).join('\n')
}

/** Puts the type, which is the first field of a key, in front of its base64 text. */
function formatSshKey(encoded: string): string {
  const fields = splitFields(Buffer.from(encoded, 'base64'))
  const type = String(fields[0])
  if (fields.length !== fieldCounts[type]) throw new UserError('bad-key', { arg: 'key' })

  return `${type} ${encoded}`
}

const lengthPrefixBytes = 4

/** Each field of a key begins with its length. Empty if the lengths do not add up. */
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

/** The type and the end of each key, by which people recognise theirs: `ssh-ed25519 …HItV6/T+`. */
export const describeSshKeys = (keys: string): string => keys.trim().replace(/AAAA\S*(\S{8})/g, '…$1')
