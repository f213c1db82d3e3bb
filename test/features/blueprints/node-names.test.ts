import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Stage } from '../../commands/fixtures/harness.ts'

test('a blueprint with its nodes in capitals has the same plan', async () => {
  const stage = await Stage.open()
  onTestFinished(() => stage.close())
  const text = readFileSync(join(stage.blueprints, 'azuay.yaml'), 'utf8')
  const { title, table } = await stage.say('blueprint plan azuay', 'admin')
  expect(table?.rows.join()).toContain('pve2')

  stage.blueprints = mkdtempSync(join(tmpdir(), 'quorum-blueprints-'))
  onTestFinished(() => rmSync(stage.blueprints, { recursive: true }))
  writeFileSync(join(stage.blueprints, 'azuay.yaml'), text.replaceAll(/pve(\d)/g, 'PVE$1'))
  expect(await stage.say('blueprint plan azuay', 'admin')).toMatchObject({ title, table })
})
