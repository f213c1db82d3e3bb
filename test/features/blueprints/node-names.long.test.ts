import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

test('a blueprint with its nodes in capitals has the same plan', async () => {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  const text = readFileSync(join(harness.blueprints, 'azuay.yaml'), 'utf8')
  const { title, table } = await harness.say('blueprint plan azuay', 'admin')
  expect(table?.rows.join()).toContain('pve2')

  harness.blueprints = mkdtempSync(join(tmpdir(), 'quorum-blueprints-'))
  onTestFinished(() => rmSync(harness.blueprints, { recursive: true }))
  writeFileSync(join(harness.blueprints, 'azuay.yaml'), text.replaceAll(/pve(\d)/g, 'PVE$1'))
  expect(await harness.say('blueprint plan azuay', 'admin')).toMatchObject({ title, table })
})
