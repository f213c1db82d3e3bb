/**
 * `quorum check` as a process in front of a simulated cluster. app/installed.proof.test.ts runs it on each version of
 * Proxmox.
 */

import { writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { CheckReport } from '../../../src/app/check/result.ts'
import { type CheckFlags, runCheck } from '../../../src/app/check/run-check.ts'
import { freezeVm } from '../../../src/simulator/faults/guest-faults.ts'
import { setPower } from '../../engine/store/releases/history.ts'
import {
  addBareVm,
  addSoundContainer,
  addSoundVm,
  answerWith,
  configOf,
  nasOf,
} from '../../features/health/healthy-cluster.ts'
import { blocksOf } from '../../fixtures/guides.ts'
import { Caller } from '../../simulator/calls.ts'
import {
  asRoot,
  auditorId,
  check,
  checkAsAuditor,
  createAuditor,
  hideBackups,
  startSoundCluster,
  startWatchedSim,
  trusting,
  type WatchedSim,
} from './run-quorum-check.ts'

/** Runs the check in this process, which saves the start of another. It logs in as root, unless given a token. */
async function checkHere(sim: WatchedSim, flags: Partial<CheckFlags> = {}): Promise<{ code: number; stdout: string }> {
  const print = vi.spyOn(console, 'log').mockImplementation(() => {})
  try {
    const login = flags.tokenId ? {} : { password: sim.root.password }
    const trust = { fingerprint: [sim.fingerprints[0]!], yes: true }
    const code = await runCheck(sim.endpoints[0], { language: 'en', ...trust, ...login, ...flags })
    return { code, stdout: print.mock.calls.join('\n') }
  } finally {
    print.mockRestore()
  }
}

async function readJson(sim: WatchedSim): Promise<CheckReport & { code: number }> {
  const { code, stdout } = await checkHere(sim, { json: true })
  return { code, ...JSON.parse(stdout) }
}

test('a sound cluster gets a short answer and the code 0, from the line with which each guide opens', async () => {
  const sim = await startSoundCluster()
  const [english, spanish] = ['guide/check.md', 'es/check.md'].map((page) =>
    blocksOf(page)[0]!.replace('quorum check 10.0.0.1', trusting(sim).join(' ')).split(' '),
  )

  const { code, stdout, stderr } = await check(english!, asRoot(sim))
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
  expect(stdout).toMatch(
    /^Health of \w+: no findings\nProxmox VE 9\.2\.\d+\. Nodes: 3\. Guests: 1\.\n\nIf a node fails\n/,
  )
  expect(stdout.match(/^✓ pve\d: /gm)).toHaveLength(3)
  expect(stdout).not.toContain('Not checked')
  expect((await check(spanish!, asRoot(sim))).stdout).toMatch(/^Salud de \w+: sin hallazgos\n/)
})

test('a failed read ends with 3', async () => {
  const sim = await startSoundCluster()
  answerWith(sim.cluster, /^\/cluster\/backup$/, 'nonsense')

  const { code, stdout } = await checkAsAuditor(sim)
  expect(code).toBe(3)
  expect(stdout).toContain('no findings, not everything could be checked')
})

test('an auditor is told of a failed backup only until a later one has succeeded', async () => {
  const sim = await startSoundCluster()
  const caller = new Caller(sim)
  onTestFinished(() => caller.player.close())
  async function backUp(): Promise<void> {
    await caller.begin('POST', '/nodes/pve1/vzdump', { vmid: '100,101', storage: 'NASAccess' })
    await sim.cluster.clock.advance(120)
  }

  const token = { tokenId: auditorId, tokenSecret: await createAuditor(sim) }
  const guest = addSoundVm(sim.cluster, 101)
  guest.lock = 'snapshot'
  await backUp()
  delete guest.lock
  await hideBackups(sim)
  expect((await checkHere(sim, token)).stdout).toContain('The last backup of VM 101')

  await backUp()
  const { stdout } = await checkHere(sim, token)
  expect(stdout).not.toContain('The last backup')
  expect(stdout).toMatch(/^Not checked\n.*Backups \(100, 101\)/m)
})

test('every guest is read, and its configuration once; the text counts what only the JSON lists', async () => {
  const sim = await startSoundCluster()
  const vmids = Array.from({ length: 320 }, (_, i) => 1000 + i)
  for (const vmid of vmids) addSoundVm(sim.cluster, vmid, { keys: { unused0: `Storage:vm-${vmid}-disk-1` } })

  const { code, findings, unread } = await readJson(sim)
  expect({ code, unread }).toEqual({ code: 1, unread: [] })
  expect(findings.map(({ subject }) => subject).sort()).toEqual(vmids.map((vmid) => `${vmid}/unused0`))
  expect(sim.requests.filter((request) => /qemu\/1\d{3}\/config$/.test(request))).toHaveLength(vmids.length)

  const { stdout } = await checkHere(sim)
  expect(stdout.match(/unused disk Storage/g)).toHaveLength(10)
  expect(stdout).toContain('310 more of this kind')
})

test('the node whose failure costs most comes first, with the guests that stay down', async () => {
  const sim = await startSoundCluster()
  addSoundVm(sim.cluster, 101, { node: 'pve2', state: 'running' })
  await sim.cluster.clock.advance(30)

  const { impact } = await readJson(sim)
  expect(impact.map(({ node, state }) => `${node} ${state}`)).toEqual(['pve2 failed', 'pve1 ok', 'pve3 ok'])
  expect(impact[0]).toMatchObject({
    text: 'app101 would stay down',
    guests: [{ sid: 'vm:101', outcome: 'down' }],
  })
})

test('what is broken now is a finding, although `health` leaves it to `status`', async () => {
  const sim = await startSoundCluster()
  addSoundVm(sim.cluster, 101, { node: 'pve3', state: 'running' })
  const listOutages = async (): Promise<string[]> => {
    await sim.cluster.clock.advance(60)
    const { code, findings } = await readJson(sim)
    expect(code).toBe(1)
    return findings.filter(({ severity }) => severity === 'critical').map(({ kind, subject }) => `${kind} ${subject}`)
  }

  nasOf(sim.cluster).lostBy = new Set(['pve3'])
  freezeVm(sim.cluster, 101)
  expect(await listOutages()).toEqual(['guest-not-working 101', 'storage-unreadable NASAccess/pve3'])

  await setPower(sim, 'pve3', 'off')
  expect(await listOutages()).toEqual(['node-offline pve3'])
  await setPower(sim, 'pve2', 'off')
  expect((await listOutages()).slice(0, 3)).toEqual(['no-quorum pve1', 'node-offline pve2', 'node-offline pve3'])
})

test('a prediction that cannot be read is named, and the findings are still printed', async () => {
  const sim = await startSoundCluster()
  addBareVm(sim.cluster, 101)
  answerWith(sim.cluster, /^\/cluster\/ha\/resources/, 'nonsense')

  const { findings, impact, unread } = await readJson(sim)
  expect(findings).toMatchObject([{ kind: 'backup-missing', subject: '101' }])
  expect(impact).toEqual([])
  expect(unread).toContainEqual(expect.stringMatching(/^What a failure would do/))
})

test('Spanish has the commands in Spanish, and a text of the cluster cannot steer the terminal', async () => {
  const sim = await startSoundCluster()
  addBareVm(sim.cluster, 101)
  addSoundContainer(sim.cluster, 102)
  sim.cluster.nodes[1]!.hardware.disks[0]!.health = 'FAILED!\u001b[2J\u009b1A'

  const { stdout } = await checkHere(sim, { language: 'es' })
  expect(stdout).toMatch(/VM 101 \(app101\) no tiene .* `\/pve respaldo /)
  expect(stdout).toContain('FAILED!')
  expect(stdout.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u)
})

test("the cluster's authority can stand in for the fingerprint, and the address can follow either option", async () => {
  const sim = await startSoundCluster()
  const file = join(tmpdir(), `quorum-check-${process.pid}.pem`)
  writeFileSync(file, sim.ca)
  onTestFinished(() => rm(file))
  expect(await check([sim.endpoints[1]!, '--ca', file], asRoot(sim))).toMatchObject({ code: 0 })
  expect(await check(['--fingerprint', sim.fingerprints[0]!, sim.endpoints[0]!], asRoot(sim))).toMatchObject({
    code: 0,
  })
})

describe('could not check', () => {
  test.each<[string, (sim: WatchedSim) => string[], RegExp]>([
    ['no address', () => [], /Missing ADDRESS.*\n.*quorum check --help/],
    ['an address that is none', () => ['http://127.0.0.1:8006'], /Proxmox does not answer over http/],
    ['a port that is closed', () => ['127.0.0.1:1'], /does not answer \(ECONNREFUSED\)/],
    ['a mistyped option', (sim) => [...trusting(sim), '--jsno'], /unknown option/],
    ['a certificate that nobody has confirmed', (sim) => [sim.endpoints[0]!], /Compare it .*add: --fingerprint \w\w:/s],
    ['another certificate', (sim) => [sim.endpoints[0]!, '--fingerprint', sim.fingerprints[1]!], /does not match/],
  ])('with %s, nothing is sent', async (_, toArgs, cause) => {
    const sim = await startWatchedSim()
    const { code, stdout, stderr } = await check(toArgs(sim), asRoot(sim))
    expect({ code, stdout, requests: sim.requests }).toEqual({ code: 2, stdout: '', requests: [] })
    expect(stderr).toMatch(cause)
  })

  test('a wrong password or token gets its cause, also as JSON, and is not repeated', async () => {
    const sim = await startWatchedSim()
    const login = await check([...trusting(sim), '--json'], { PVE_ROOT_PASSWORD: 'not-the-password' })
    expect(login.code).toBe(2)
    expect(JSON.parse(login.stdout)).toEqual({ result: 'failed', error: expect.stringContaining('refuses the login') })

    const token = await check([...trusting(sim), '--token-id', sim.readToken.id], {
      PVE_TOKEN_SECRET: 'not-the-secret',
    })
    expect(token).toMatchObject({ code: 2, stderr: expect.stringContaining('Proxmox refuses the token') })
    expect(JSON.stringify([login, token])).not.toContain('not-the-')
  })

  test('a token that sees nothing gets the line that lets it, and no clean report', async () => {
    const sim = await startWatchedSim()
    await createAuditor(sim)
    configOf(sim.cluster).access.acl = []
    const { code, stdout, stderr } = await checkAsAuditor(sim)
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' })
    expect(stderr).toMatch(/cannot see the whole cluster.*\npveum acl modify \/ .*PVEAuditor/)
  })
})
