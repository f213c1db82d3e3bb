import { readdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { faultOf, linesIn, textsOfCode, textsOfPage } from '../syntax/suggested-lines.ts'
import { catalogue } from './fixtures/harness.ts'

const guides = readdirSync('docs/guide').flatMap((name) => [`docs/guide/${name}`, `docs/es/${name}`])
const texts = [...textsOfCode(), ...['README.md', ...guides].flatMap((page) => textsOfPage(page))]
const suggested = texts.flatMap((text) => linesIn(text, catalogue).map((line) => ({ at: text.at, ...line })))

test('every command line that a text, a hint or a report suggests can be typed', () => {
  expect(suggested.length).toBeGreaterThan(300)
  const faults = suggested.flatMap((one) => {
    const fault = faultOf(one, catalogue)
    return fault === undefined ? [] : [`${one.at}: \`${one.line}\`: ${fault}`]
  })
  expect(faults).toEqual([])
})

const hint = (text: string) => linesIn({ text, isHint: true }, catalogue).map((line) => faultOf(line, catalogue))
const text = (text: string) => linesIn({ text, isHint: false }, catalogue).map((line) => faultOf(line, catalogue))

test('a line that does not exist is found, wherever it stands', () => {
  const gone = [expect.stringContaining('vm eject')]
  expect(hint('vm eject {vmid}   # then again')).toEqual(gone)
  expect(text('It holds a disc. First: vm eject MACHINE, or shared storage')).toEqual(gone)
  expect(text('Type `/pve vm eject {vmid}` and look.')).toEqual(gone)
  expect(hint('vm create {name} dsik:32G')).toEqual([expect.stringContaining('unknown-argument')])
  expect(hint('ha set {guest} state:on')).toEqual([expect.stringContaining('state does not take on')])
  expect(hint('vm start {vmid} now')).toEqual([expect.stringContaining('left-over')])
  expect(hint('vm start {vmid}   # it waits')).toEqual([undefined])
})

test('a line that starts Node.js is not taken for a chat command', () => {
  expect(text('`node dist/src/cli.js class`')).toEqual([undefined])
  expect(text('`node eject pve1`')).toEqual([expect.stringContaining('node eject')])
})

const shellTools = [
  String.raw`pve(?:sh|sm|um|cm|sr|am|node|ceph)|proxmox-[\w-]+|ha-manager|vzdump|qm|qmrestore|pct|\{tool\}|(?<!/pve )ceph(?! (?:status|plan|setup|osd replace))`,
  '/usr/bin/ceph|systemctl|journalctl|chronyc|ifreload|apt|zpool|zfs|wipefs|pvs|vgs|lvs|ssh|scp|ping|nc|ip|ls|mv|rm|nano|echo|curl',
].join('|')
const leavesChat = new RegExp(
  `(?:^|[\\s\`"(])(?:${shellTools})(?: +[-a-z{/'#]|\\(1\\))|web interface|interfaz web|(?:Datacenter|System|Updates) →`,
)
/** Names of what only `--explain` shows. */
const explains =
  /shell|click|^(?:explain|nextVmid|packet|format(?:Resource|Group|Rule)Command|(?:add|create|download|failback|move|restore)Line)$/i

/** Next steps that cannot be a command, by the reason: `NAME` of a text, `PATH NAME`, or `PATH` for all its texts. */
const outsideOfChat: Record<string, string[]> = {
  'no API lowers the expected votes or takes a guest from a dead node': [
    'workers/cluster/cluster-expect.ts',
    'moveConfigLine',
  ],
  'Quorum has no command for the flags, settings and health details of Ceph': [
    'src/cluster/ceph/noout.ts left',
    'src/cluster/ceph/status/texts.ts next',
    'src/cluster/ceph/status/texts.ts unnamed',
    'src/cluster/ceph/noout.ts kept',
    'src/features/power/start/texts.ts nooutKept',
  ],
  'no API repairs the SSH keys between nodes': ['migration-no-ssh'],
  'Quorum does not add privileges to its own token': ['pool-privilege'],
  'only root may remove shared memory from a VM': ['migrate-shared-memory'],
  'Quorum does not manage CephFS': ['src/cluster/ceph/texts.ts pve-ceph-fs-'],
  'Quorum stops nothing on a layout of Ceph that it does not understand': ['src/cluster/ceph/texts.ts'],
  'no API moves an OSD into a CRUSH bucket': ['placeOsdLine'],
  "no API ends a node's maintenance mode": [
    'undrain-in-maintenance',
    'in-maintenance',
    'src/cluster/ha/prediction/outlook-texts.ts maintenance',
    'src/cluster/nodes/texts.ts maintenance',
  ],
  'the API does not show expected votes that were lowered by hand': ['loweredUnknown', 'quorumUnknown'],
  'the API does not show which packages are on hold': ['keptBack'],
  'the tokens cannot read the addresses of a host that has not joined': ['same-link-address'],
  "Proxmox's own messages are no next steps": ['src/proxmox/known-ceph-errors.ts'],
  'Quorum has no command for the display of a VM': ['screen-serial', 'screen-none'],
  'no API unlocks a container': ['container-lock', 'stale-container-lock', 'src/features/health/checks/locks.ts'],
  'no API renews a certificate without ACME, and private keys stay out of chat': [
    'no-acme',
    'src/features/health/checks/certificates.ts',
  ],
  'Quorum does not enroll Secure Boot keys, since BitLocker must be suspended first': [
    'src/features/health/checks/secure-boot.ts',
  ],
  'Quorum has no command that starts a service of a node': ['src/features/health/checks/services.ts'],
  'no API replaces a disk of a ZFS pool': ['src/features/health/checks/zfs.ts'],
  'Quorum creates no replication jobs': ['no-replication'],
  'the login to a guest': ['src/cluster/guests/create/first-start.ts value', 'src/cluster/guests/configured-login.ts'],
  'no API activates the OSDs of a reinstalled node, or removes a monitor that has lost its data': [
    'activateOsdsLine',
    'removeMonitorEn',
    'removeMonitorEs',
    'src/cluster/nodes/membership/reinstall-texts.ts',
  ],
  'no API repairs packages, shows a pinned kernel, or runs apt for a token': [
    'src/cluster/hosts/packages/texts.ts',
    'update-old-kernel',
    'upgradeLine',
  ],
  'no API for the maintenance mode': ['maintenanceIs'],
  'no API sets up or removes a QDevice': [
    'commands/quorum.text.ts two',
    'commands/quorum.text.ts even',
    'leave-qdevice',
    'commands/cluster/join.text.ts qdevice',
  ],
  'no API starts corosync-qdevice, or asks it through another node': [
    'src/cluster/hosts/describe-qdevice.ts',
    'src/features/health/checks/votes.ts',
    'qdevice-ended',
    'out-of-reach',
    'lacksVote',
  ],
  'no API adds a corosync link or shows the votes that corosync expects now': ['second-link', 'unclear', 'lostUnclear'],
  'no API installs Proxmox or its updates': ['src/app/install.ts parts', 'join-version', 'join-version-line'],
  'no API edits corosync.conf': ['join-invalid-config'],
  'no API moves the configuration of a guest': ['guest-on-removed-node', 'ha-guest-on-removed-node'],
  'no token clones a device that has no mapping': ['clone-of-device'],
  'no API joins with a second factor': ['root-second-factor'],
  'no API resets the cluster files of a host': ['join-in-cluster', 'join-in-cluster-found', 'join-half-done'],
  'no API for files or ZFS imports': ['workers/cluster/cluster-remove.text.ts folder', 'no-folder', 'no-zfs-pool'],
  'no API wipes an iSCSI LUN': ['lun-has-signature'],
  'no API shows a RAID below a storage': ['findRedundancyCheck'],
  'no API tests a connection from a node': ['realm-silent', 'join-unreachable'],
  'the call goes to a node that is offline': ['leave-ceph', 'network-not-back'],
  'the token does not reach a host before it joins': [
    'join-guests',
    'join-guests-found',
    'join-link',
    'join-link-found',
    'join-clock',
    'join-hosts-file',
    'join-name-unresolved',
    'join-local-address',
    'join-no-answer',
    'chrony',
  ],
  'the cluster services that the API depends on have failed on that node': [
    'create-failed',
    'create-no-quorum',
    'join-no-vote',
    'join-without-certificate',
    'join-no-api',
    'node-without-api',
    'boot-stalled',
    'node.boot-stalled',
    'workers/cluster/cluster-join.text.ts taskFailed',
  ],
  'no token installs Ceph, wipes a disk, or creates or destroys an OSD': [
    'installLine',
    'wipeLine',
    'createOsdLine',
    'destroyOsdLine',
  ],
  'these name a step of a Ceph job, and are no next steps': [
    'src/cluster/ceph/setup/services.ts',
    'src/cluster/ceph/replace/steps.ts action',
  ],
  'the token does not reach a backup server': ['no-datastore', 'storage-fingerprint'],
  'a certificate cannot be checked over the connection that is in doubt': [
    'certificate',
    'certificate-untrusted',
    'certificate-name',
    'certificate-expired',
    'host-certificate',
    'root-untrusted',
    'join-fingerprint',
    'join-foreign-certificate',
    'join-other-fingerprint',
    'join-certificate-changed',
    'commands/cluster/join.text.ts compare',
    'unproven',
  ],
  "Quorum's own tokens and configuration": [
    'src/cluster/access/token-faults.ts',
    'unauthorized',
    'forbidden',
    'token-refused',
    'src/cluster/access/console.ts',
    'src/cluster/access/least-privilege.ts',
    'src/cluster/access/log-access.ts',
    'src/config/',
  ],
  '`quorum doctor` must help in a shell, before the chat works': ['src/features/doctor/'],
  '`quorum setup` and the start of Redis come before there is a chat': [
    'src/app/wizard/',
    'src/engine/store/private-redis.ts',
  ],
  'an HA rule has settings that no command can express': [
    'ha-avoids-all',
    'ha-avoids-nodes',
    'ha-avoids-unknown-node',
    'ha-unknown-keys',
  ],
  'the access token has no Sys.Modify, which creating a role needs': ['addRoleLine'],
}

test('no next step leads to a shell or the web interface, unless it is listed with its reason', () => {
  const listed = Object.values(outsideOfChat).flat()
  const found = texts
    .filter(({ at }) => !at.includes('resolver/vocabulary'))
    .filter(
      ({ text, names }) =>
        names && !names.includes('phrases') && leavesChat.test(text) && !names.some((name) => explains.test(name)),
    )
    .map(({ at, text, names = [] }) => {
      const name = names.findLast((one) => one !== 'hint' && one !== 'says')
      const entry = listed.find((one) =>
        one.includes('/')
          ? `${at.split(':')[0]} ${name}`.startsWith(one)
          : one === (name === 'action' ? names.at(-2) : name),
      )
      return { entry, shown: `${at} ${name}: ${text}` }
    })
  expect(found.filter(({ entry }) => !entry).map(({ shown }) => shown)).toEqual([])
  expect(
    listed.filter((one) => !found.some(({ entry }) => entry === one)),
    'no longer needed',
  ).toEqual([])
})
