import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { redact } from '../../src/core/redact.ts'

test.each([
  "command 'virt-fw-vars --input /usr/share/pve-edk2-firmware//OVMF_VARS_4M.ms.fd --print' failed",
  'at /usr/share/perl5/PVE/QemuServer/QemuImage.pm line 79.',
  'at /usr/share/perl5/PVE/Storage/LVMPlugin.pm line 412.',
  'at /usr/lib/x86_64-linux-gnu/perl5/5.40/AnyEvent/Handle.pm line 9.',
  "Can't locate PVE/API2/Storage/FileRestore/Helpers.pm in @INC",
  "unable to open '/mnt/pve/NASAccess/images/100/vm-100-disk-0.qcow2'",
  "volume 'NASAccess:iso/Win11_24H2_EnglishInternational_x64v2.iso' does not exist",
  'cannot open /dev/disk/by-id/ata-Samsung_SSD_870_EVO_1TB_S6PUNX0R812345K',
  'cannot open /dev/disk/by-id/nvme-Micron_7450_MTFDKBG960TFR_22343B1A7c9e',
  'mkdir /tank/Backups2026/images/100/base-100-disk-0: Permission denied',
  'cannot open /dev/ceph-0b1f6c2e-5a3d-4e7f-9c8b-1d2e3f4a5b6c/osd-block-7c9e6679-7425-40de-944b-e07fc1f90ae7',
  'missing /usr/lib/pkcs11-provider-modules/a.so',
  'no file Windows_Server_2022_Standard_Eval_x64.iso',
  'GET /nodes/pve1/storage/NASAccess/content 500: got timeout',
  'https://cdimage.debian.org/cdimage/archive/Debian13/amd64/iso-cd/netinst.iso',
])('a path stays readable: %s', (line) => {
  expect(redact(line)).toBe(line)
})

const randomKey = (seed: number, bytes: number): Buffer =>
  createHash('sha512').update(String(seed)).digest().subarray(0, bytes)

test.each([24, 28, 32, 48])('a key of %i bytes in base64 is hidden, wherever its slashes are', (bytes) => {
  const keys = Array.from({ length: 1000 }, (_, seed) => randomKey(seed, bytes).toString('base64'))
  const mixedKeys = keys.filter((key) => /\d/.test(key) && /[a-z]/.test(key) && /[A-Z]/.test(key))

  expect(mixedKeys.filter((key) => !redact(`key ${key}`).includes('[secret]'))).toEqual([])
})

test.each([
  ['wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY', '[secret]'],
  ['/tmp/upload/Zk8vQ2xw9TfB3nLmA7rYc1HdE5sJuP0g', '/tmp/upload/[secret]'],
  ['https://example.org/hook/Zk8vQ2xw9TfB3nLmA7rYc1HdE5sJuP0g', 'https://example.[secret]'],
  ['/dev/sda 7c9e6679-7425-40de-944b-e07fc1f90ae7', '/dev/sda [secret]'],
  ['Correct-Horse-Battery-Staple-2026-Blue', '[secret]'],
  ['password:/usr/share/Words4Me', 'password:[secret]'],
])('a secret that looks like a path, or is part of one, is hidden: %s', (line, redacted) => {
  expect(redact(line)).toBe(redacted)
})
