import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { redact, redactMessage } from '../../src/core/redact.ts'
import { separateSecrets } from '../../src/core/values/hidden-urls.ts'
import { cleanFormValues } from '../../src/orders/intake.ts'
import { catalogue } from '../commands/fixtures/harness.ts'
import { openMemoryUrls } from '../commands/fixtures/memory-urls.ts'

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
  ['https://example.org/hook/Zk8vQ2xw9TfB3nLmA7rYc1HdE5sJuP0g', 'https://example.org/hook/[secret]'],
  ['/dev/sda 7c9e6679-7425-40de-944b-e07fc1f90ae7', '/dev/sda [secret]'],
  ['password:/usr/share/Words4Me', 'password:[secret]'],
])('a secret that looks like a path, or is part of one, is hidden: %s', (line, redacted) => {
  expect(redact(line)).toBe(redacted)
})

test.each([
  ['https://example.com/a.iso?private_token=hunter2', 'https://example.com/a.iso?[secret]'],
  ['https://example.com/a.iso#hunter2', 'https://example.com/a.iso#[secret]'],
  ['https://hunter2@example.com/a.iso', 'https://[secret]@example.com/a.iso'],
  ['smb://ana:hu/n?t#e@r2@nas/share', 'smb://[secret]@nas/share'],
  ['https://example.com:8443/a@b.iso?to=ana@example.com', 'https://example.com:8443/a@b.iso?[secret]'],
  ["download of 'https://example.com/a?sig=hunter2' failed", "download of 'https://example.com/a?[secret]' failed"],
  ['see (https://example.com/a?sig=hunter2).', 'see (https://example.com/a?[secret]).'],
  ['example.com/a.iso?sig=hunter2', 'example.com/a.iso?[secret]'],
  ['"https://example.com/a b.iso?sig=hunter2"', '"https://example.com/a b.iso?[secret]"'],
  ['ana:hunter2@10.0.0.9', 'ana:[secret]@10.0.0.9'],
  ['server:ana:hunter2@nas.example.com', 'server:ana:[secret]@nas.example.com'],
  ['//ana:hunter2@nas/share', '//ana:[secret]@nas/share'],
  ['--contraseña "dos palabras" a:b', '--contraseña [secret] a:b'],
  ['clave=hunter2', 'clave=[secret]'],
  ['contrasena:hunter2', 'contrasena:[secret]'],
  ['contraseña-root:hunter2', 'contraseña-root:[secret]'],
  ['secreto:hunter2', 'secreto:[secret]'],
  ['pasword:hunter2 passwrd:hunter2 passwrod:hunter2', 'pasword:[secret] passwrd:[secret] passwrod:[secret]'],
  ['la contrasena de root es hunter2', 'la contrasena de root es [secret]'],
  ['the password for pve1 is hunter2', 'the password for pve1 is [secret]'],
  ['https://example.com/a.iso;jsessionid=hunter2?a=b', 'https://example.com/a.iso;[secret]'],
  ['password\u200b:hunter2', 'password\u200b:[secret]'],
  ['comment:"the password is hunter2" a:b', 'comment:"the password is [secret]" a:b'],
  ['comment:"password: two words" a:b', 'comment:"password: [secret]" a:b'],
  ['`storage add s1 password:hunter2`', '`storage add s1 password:[secret]`'],
  ['Authorization: Basic YW5hOmh1bnRlcjI=', 'Authorization: Basic [secret]'],
])('%s becomes %s, and then stays so', (line, redacted) => {
  expect([redact(line), redact(redacted)]).toEqual([redacted, redacted])
})

const sum = '0123456789abcdef'.repeat(4)

test.each([
  'vm start Windows-Server-2022-Domain-Controller',
  'vm start ghost-blog-production-1',
  'the password for pve1 is wrong',
  'https://example.com/a;b.iso',
  'vm start pvc-7c9e6679-7425-40de-944b-e07fc1f90ae7',
  'vm snapshot web1 description:"basic configuration"',
  'vm cdrom web1 SW_DVD9_Win_Server_STD_CORE_2022_2108.7_64Bit_English_DC_STD_MLF_X23-09508.ISO',
  'storage delete secret:iso/a.iso',
  `almacenamiento descargar https://example.com/${sum}.iso suma:"${sum}"`,
  `audit verify 12.${randomKey(1, 32).toString('base64url')}`,
  'task log task:"UPID:pve1:0001A2B3:0012C4D5:6774F0A1:qmstart:100:quorum@pve!act:"',
  'task log UPID:pve1:0001A2B3:0012C4D5:6774F0A1:qmstart:100:ana@corp.example:',
  'access grant who:ana@corp.example path:/ role:PVEAuditor',
  'team add person:web:ana@example.com',
  'vm tecla web1 clave:ctrl-alt-delete',
  'https://pve.proxmox.com/pve-docs/chapter-pvecm.html#_remove_a_cluster_node',
])('a valid argument is kept: %s', (line) => {
  expect(redact(line)).toBe(line)
})

test('every example of every command is kept', () => {
  const lines = catalogue.entries.flatMap(({ command }) => command.examples.map(({ input }) => input))
  expect(lines.filter((line) => redact(line) !== line)).toEqual([])
})

test('a public SSH key is kept, whatever its characters happen to be', () => {
  const lines = Array.from({ length: 1000 }, (_, seed) => {
    const data = Buffer.concat([0, 1, 2, 3, 4, 5].map((part) => randomKey(seed * 6 + part, 64))).toString('base64')
    return `vm crear a clave:"ssh-rsa AAAAB3NzaC1yc2E${data} ana@laptop"`
  })
  expect(lines.filter((line) => redact(line) !== line)).toEqual([])
})

test('a stand-in stays as it is when it is typed again, and is not shown', () => {
  const nameOf = (url: string) => createHash('sha256').update(url).digest('hex').slice(0, 20)
  const { text } = separateSecrets('get https://ana:hunter2@example.com/a.iso?sig=hunter2.', nameOf)

  expect(separateSecrets(text, nameOf)).toEqual({ text, urlsByStandIn: new Map() })
  expect(redact(text)).toBe('get https://example.com/a.iso?[secret].')
})

test('the end of a stand-in does not work after another address', async () => {
  const urls = openMemoryUrls()
  const standIn = await urls.hideSecrets('https://example.com/a.iso?sig=hunter2')

  expect(await urls.reveal(standIn)).toBe('https://example.com/a.iso?sig=hunter2')
  await expect(urls.reveal(standIn.replace('.com', '.org'))).rejects.toMatchObject({ code: 'url-gone' })
})

test("a form's value is judged together with its name", async () => {
  const values = { password: 'two words', checksum: sum, comment: 'token=hunter2', name: 'web1', notes: '' }
  expect(await cleanFormValues(values, openMemoryUrls())).toEqual({
    ...values,
    password: '[secret]',
    comment: 'token=[secret]',
  })
})

test('a stored message loses its secrets in every part, and keeps its links', () => {
  const build = (secret: string): Message => ({
    title: `storage add s1 password:${secret}`,
    state: 'refused',
    error: { code: 'bad-argument', says: `"s1 password:${secret}" is no name.`, hint: 'help storage add' },
    fields: [{ name: 'URL', value: `https://example.com/a.iso?${secret}`, url: 'https://pve1:8006/?console=kvm' }],
    table: { columns: ['Line'], rows: [[`token=${secret}`]] },
    actions: [{ id: 'confirm', label: 'Confirm', line: `x --password ${secret}`, plan: sum }],
  })
  expect(redactMessage(build('hunter2'), { isTyped: true })).toEqual(build('[secret]'))
})

test('a stored card keeps its checksum, and loses the query of its URL', () => {
  const build = (query: string) => ({
    title: `Download https://example.com/a.iso?${query}`,
    state: 'ok' as const,
    fields: [{ name: 'Checksum', value: 'ab12'.repeat(16) }],
  })
  expect(redactMessage(build('private_token=abc'), { isTyped: false })).toEqual(build('[secret]'))
})
