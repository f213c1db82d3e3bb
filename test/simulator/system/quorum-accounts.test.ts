import { expect, test } from 'vitest'
import { accessScript, privilegeScript } from '../../../src/cluster/access/least-privilege.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { Shell } from '../../fixtures/pveum.ts'
import { startTestSim } from '../test-sim.ts'

test.for(['7.2', '8.4', '9.2'] as const)(
  'on %s the tokens have exactly the privileges of the setup',
  async (pve, { onTestFinished }) => {
    const sim = await startTestSim({ port: 0, seed: 1, pve })
    const shell = new Shell(sim)
    onTestFinished(() => shell.close().then(sim.close))
    const { access } = sim.cluster.nodes[0]!.config
    const simulated = structuredClone(access)

    for (const user of ['quorum@pve', 'quorum-access@pve']) access.users.delete(user)
    for (const role of ['Quorum', 'QuorumLogs', 'QuorumAccess']) access.roles.delete(role)
    access.acl = []
    const major = Number.parseInt(pve, 10)
    for (const line of [...privilegeScript(catalogue, major), ...accessScript(catalogue, major)]) await shell.run(line)

    expect(simulated.roles).toEqual(access.roles)
    expect(new Set(simulated.acl)).toEqual(new Set(access.acl))
  },
)
