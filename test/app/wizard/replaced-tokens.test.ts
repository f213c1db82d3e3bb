/** Which tokens `quorum setup` revokes when it runs again, on a simulated cluster. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { SetupFlags } from '../../../src/app/wizard/context.ts'
import { createFlagDialog } from '../../../src/app/wizard/dialog.ts'
import { runSetup } from '../../../src/app/wizard/run-setup.ts'
import { textsIn } from '../../../src/app/wizard/texts.ts'
import { fail } from '../../../src/simulator/base/fault.ts'
import { startSim } from '../../../src/simulator/sim.ts'

/** Each cluster gets secrets of its own. */
let simCount = 0

/** Starts a cluster on which another installation already has the tokens `read` and `act`. */
async function openCluster() {
  // Proxmox delays each refusal by three seconds.
  const sim = await startSim({ port: 0, seed: ++simCount, speed: 100 })
  onTestFinished(() => sim.close())
  const { tokens } = sim.cluster.nodes[0]!.config.access.users.get('quorum@pve')!
  tokens.set('act', { ...tokens.get('read')!, tokenid: 'act', secret: 'of-another-installation' })
  const login = { node: [sim.endpoints[0]!], fingerprint: sim.fingerprints, password: sim.root.password }
  const otherNames = [...tokens.keys()]
  const listOurTokens = () => [...tokens.keys()].filter((name) => !otherNames.includes(name))
  return { sim, tokens, login, otherNames, listOurTokens }
}

/** Returns a cluster, and a folder in which setup has run once. */
async function openSite() {
  const cluster = await openCluster()
  const folder = mkdtempSync(join(tmpdir(), 'quorum-setup-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const env = { QUORUM_CONFIG: join(folder, 'quorum.yaml'), QUORUM_DATA: join(folder, 'data') }

  async function setup(flags: Partial<SetupFlags> = cluster.login): Promise<string> {
    const lines: string[] = []
    const dialog = createFlagDialog(textsIn('en'), (line) => lines.push(line))
    await runSetup({ language: 'en', ...flags }, dialog, env)
    return lines.join('\n')
  }

  await setup({ ...cluster.login, chat: 'web', admin: 'ana', channel: 'ops' })
  expect(cluster.listOurTokens()).toEqual(['read-2', 'act-2'])
  return { ...cluster, env, setup, lose: (file: string) => rmSync(join(folder, file)) }
}

test("a token whose secret is lost is revoked, and the other installation's tokens stay", async () => {
  const site = await openSite()
  site.lose('worker.env')
  expect(await site.setup()).toContain('Replaced token revoked: quorum@pve!act-2.')
  expect([...site.tokens.keys()]).toEqual([...site.otherNames, 'read-2', 'act-3'])
})

test('a new token that gets the name of a deleted one stays', async () => {
  const site = await openSite()
  site.lose('worker.env')
  site.tokens.delete('act-2')
  expect(await site.setup()).not.toContain('revoked')
  expect(site.listOurTokens()).toEqual(['read-2', 'act-2'])
})

test('a single token that two new ones replace is revoked', async () => {
  const site = await openSite()
  const token = { id: 'quorum@pve!act-2', secret: site.tokens.get('act-2')!.secret }
  const cluster = { name: 'main', endpoints: site.login.node, token, tls: { fingerprints: site.sim.fingerprints } }
  writeFileSync(site.env.QUORUM_CONFIG, JSON.stringify({ clusters: [cluster] }))
  await site.setup({ ...site.login, chat: 'web', admin: 'ana', channel: 'ops' })
  expect(site.listOurTokens()).toEqual(['read-2', 'read-3', 'act-3'])
})

test('nothing is revoked if the new token does not work', async () => {
  const site = await openSite()
  site.lose('worker.env')
  const before = readFileSync(site.env.QUORUM_CONFIG, 'utf8')
  site.sim.cluster.intercept = async (_call, carryOut) => {
    const reply = await carryOut()
    const newToken = site.tokens.get('act-3')
    if (newToken) newToken.secret = 'another'
    return reply
  }
  await expect(site.setup()).rejects.toThrow('unchanged')
  expect(site.listOurTokens()).toEqual(['read-2', 'act-2'])
  expect(readFileSync(site.env.QUORUM_CONFIG, 'utf8')).toBe(before)
})

test('if the deletion fails, the new token is kept and the line that revokes the old one is printed', async () => {
  const site = await openSite()
  site.lose('worker.env')
  site.sim.cluster.intercept = ({ method }, carryOut) =>
    method === 'DELETE' ? Promise.reject(fail('no quorum!')) : carryOut()
  expect(await site.setup()).toMatch(/act-2 may still work.*pveum user token remove quorum@pve act-2/s)
  expect(site.listOurTokens()).toEqual(['read-2', 'act-2', 'act-3'])
})

test('a pasted token that may not delete tokens gets the line for the one that it replaces', async () => {
  const site = await openSite()
  const output = await site.setup({ tokenId: 'quorum@pve!act-2', tokenSecret: site.tokens.get('act-2')!.secret })
  expect(output).toContain('pveum user token remove quorum@pve read-2')
  expect(site.listOurTokens()).toEqual(['read-2', 'act-2'])
})

test('a token of the same name with another secret is left alone', async () => {
  const site = await openSite()
  site.tokens.get('act-2')!.secret = 'of-another-installation'
  expect(await site.setup()).toContain('act-2 was not revoked, because it may belong to another installation')
  expect(site.listOurTokens()).toEqual(['read-2', 'act-2', 'act-3'])
})

test('the tokens of the same names on another cluster are left alone', async () => {
  const [site, other] = [await openSite(), await openSite()]
  site.lose('worker.env')
  await site.setup({ ...other.login, cluster: 'main' })
  expect(other.listOurTokens()).toEqual(['read-2', 'act-2', 'read-3', 'act-3'])
})
