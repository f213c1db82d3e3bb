/** A blueprint has only preferred nodes, so it must neither drop nor overwrite the rest of a rule in silence. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { fieldOf, openHaHarness } from '../../commands/fixtures/ha-harness.ts'

async function openSite(pve: '8.4' | '9.2') {
  const harness = await openHaHarness({ pve })
  onTestFinished(() => harness.close())
  await harness.proxmox.createHaResource({ sid: 'vm:100' })
  const { ha } = harness.sim.cluster.nodes[0]!.config

  return {
    harness,
    ha,
    addRule: (keys: Record<string, string | number>) =>
      ha.rules.set('front', { rule: 'front', type: 'node-affinity', order: 1, keys: { resources: 'vm:100', ...keys } }),
    async exportHa() {
      const write = vi.spyOn(harness.services.blueprints, 'write')
      const omitted = fieldOf(await harness.say('blueprint export'), 'Not included')
      return { omitted, exported: write.mock.calls[0]![0].ha }
    },
  }
}

test('the export says that it leaves out `restricted` and `nofailback` of a group', async () => {
  const site = await openSite('8.4')
  site.ha.groups.set('front', { nodes: 'pve1:2,pve2:1', restricted: 1, nofailback: 1 })

  const { omitted, exported } = await site.exportHa()
  expect(exported.prefer).toEqual({ front: { pve1: 2, pve2: 1 } })
  expect(omitted).toMatch(/restricted .* on any node: front\n.*disabled failback .*: front$/)
})

test('the export says that it leaves out `strict` of a rule and the failback of a guest', async () => {
  const site = await openSite('9.2')
  site.addRule({ nodes: 'pve1', strict: 1 })
  site.ha.resources.get('vm:100')!.keys.failback = 0

  expect((await site.exportHa()).omitted).toMatch(/restricted .* on any node: front\n.*failback .*: vm:100$/)
})

test.each([
  [{ affinity: 'negative' }, 'avoids its nodes'],
  [{ weight: 3 }, 'does not know: weight'],
])('a rule with %o is neither exported as a preference nor overwritten', async (keys, reason) => {
  const site = await openSite('9.2')
  const { harness } = site
  site.addRule({ nodes: 'pve3', ...keys })

  const { omitted, exported } = await site.exportHa()
  expect(exported.prefer).toEqual({})
  expect(exported.guests.map(({ prefer }) => prefer)).toEqual([undefined])
  expect(omitted).toMatch(/node affinity rules .*: front$/)

  harness.blueprints = mkdtempSync(join(tmpdir(), 'quorum-blueprints-'))
  onTestFinished(() => rmSync(harness.blueprints, { recursive: true }))
  const yaml = 'ha:\n  prefer: { front: { pve2: 1 } }\n  guests: [{ guest: 100, prefer: front }]\n'
  writeFileSync(join(harness.blueprints, 'site.yaml'), yaml)
  expect(visibleText(await harness.say('blueprint plan site', 'admin'))).toContain(reason)

  const card = await harness.say('blueprint apply site', 'admin')
  expect(card.state).toBe('refused')
  expect(harness.enqueued).toEqual([])
})
