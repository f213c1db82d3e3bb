/** What `quorum check` says about backups, with the guide's token and with one that can only read. */
import { expect, test } from 'vitest'
import { addBareVm, addSoundVm } from '../../features/health/healthy-cluster.ts'
import { checkAsAuditor, hideBackups, startSoundCluster } from './run-quorum-check.ts'

test("the guide's token gets 0 for a sound cluster, also with a VM without an agent", async () => {
  const sim = await startSoundCluster()
  addSoundVm(sim.cluster, 101, { state: 'running' })
  await sim.cluster.clock.advance(30)

  const { code, stdout } = await checkAsAuditor(sim)
  expect(code).toBe(0)
  expect(stdout).toMatch(/^Health of \w+: no findings\n/)
  expect(stdout).toContain('1 without a guest agent')
})

test("the guide's token finds a missing backup, and a token that cannot see backups ends with 3", async () => {
  const sim = await startSoundCluster()
  addBareVm(sim.cluster, 101)
  const seen = await checkAsAuditor(sim, '--json')
  expect(JSON.parse(seen.stdout)).toMatchObject({ findings: [{ kind: 'backup-missing', subject: '101' }], unread: [] })

  await hideBackups(sim)
  const { code, stdout } = await checkAsAuditor(sim, '--json')
  const report = JSON.parse(stdout)
  expect({ code, ...report }).toMatchObject({ code: 3, result: 'incomplete', isComplete: false })
  expect(report.unread).toEqual([expect.stringMatching(/^Backups \(100, 101\): this account lacks VM\.Backup/)])
  expect(stdout).not.toContain('doctor')
})
