/**
 * The entries of `knownErrors` for creating and cloning a guest, and for reading how to join a cluster. Each has a
 * pattern for Proxmox's message, the code of our explanation, and an example message. The first match wins, and named
 * groups fill the explanation's placeholders.
 */
import type { SharedErrorCode } from '../core/errors.ts'
import { PveError } from './errors/errors.ts'

/** Matches the error for a node name that neither `/etc/hosts` nor DNS resolves. */
export const unresolvedName = /(?:hostname|address) lookup (?:for )?'(?<node>[^']+)' (?:failed|did not find)/

export const isUnresolvedName = (error: unknown): boolean =>
  error instanceof PveError && unresolvedName.test(error.text)

export const knownCreateErrors: readonly [message: RegExp, code: SharedErrorCode, example: string][] = [
  [
    /(?:disk image '[^']*\/|Logical Volume "|cannot create '[^']*\/|rbd create ')(?<volume>(?:vm|subvol)-\d+-[\w.-]+)["'].*(?:already|File) exists/i,
    'volume-left-over',
    "disk image '/var/lib/vz/images/100/vm-100-cloudinit.qcow2' already exists",
  ],
  [
    /free space in thin pool \S+ reached threshold/,
    'no-space',
    'Cannot create new thin volume, free space in thin pool pve/data reached threshold.',
  ],
  [
    /backing file not allowed for untrusted image|'data-file' references are not allowed|multiple children or extents are not allowed/,
    'image-needs-other-files',
    "backing file not allowed for untrusted image '/var/lib/vz/import/web.qcow2'!",
  ],
  [
    /failed to query file information with qemu-img|could not get size of \S+:import\//,
    'image-damaged',
    'failed to query file information with qemu-img',
  ],
  [
    /unable to create CT \d+ - (?:unsupported .*(?:version|release)|Container \w+ version .* too old|unable to (?:detect OS|read version|parse .*version)|no such OS type)/,
    'system-not-supported',
    "unable to create CT 100 - unsupported debian version '13.1'",
  ],
  [
    /unable to create CT \d+ - command '.*\btar x.*failed: exit code/,
    'template-not-unpacked',
    "unable to create CT 100 - command 'lxc-usernsexec -m u:0:100000:65536 -- tar xpf - --zstd' failed: exit code 2",
  ],
  [/unexpected state change/, 'clone-source-changed', 'unexpected state change'],
]
