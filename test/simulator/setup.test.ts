import { expect, onTestFinished, test } from 'vitest'
import { dataOf, loadDaily, Player } from './replay.ts'
import { startTestSim } from './test-sim.ts'

test('roles, users, tokens and permissions are created and refused as in the recordings', async () => {
  const sim = await startTestSim({ port: 0, seed: 1, grant: 'administrator' })
  const player = new Player(sim)
  onTestFinished(() => {
    player.close()
    return sim.close()
  })
  player.ourNames.set('PASSWORD', sim.root.password)
  const onRoot = { path: '/', propagate: true }
  sim.cluster.nodes[0]!.config.access.acl = [
    { ...onRoot, type: 'user', ugid: 'quorum@pve', roleid: 'PVEAuditor' },
    { ...onRoot, type: 'user', ugid: 'quorum@pve', roleid: 'Quorum' },
    { ...onRoot, type: 'token', ugid: 'quorum@pve!read', roleid: 'PVEAuditor' },
  ]
  const recordings = loadDaily('../operations/setup')
  expect(recordings).toHaveLength(26)
  const rules = { volatile: ['ticket', 'CSRFPreventionToken', 'clustername', 'value'] }
  const entriesOf = (answer: { body: unknown }) => new Set(dataOf(answer) as object[])
  for (const recording of recordings) {
    // The player pairs the rows of a list by their role, which several permissions share.
    const listsPermissions = recording.method === 'GET' && recording.path === '/access/acl'
    if (listsPermissions) expect(entriesOf(await player.send(recording))).toEqual(entriesOf(recording))
    else expect(await player.play(recording, { rules }), recording.name).toEqual([])
  }
})
