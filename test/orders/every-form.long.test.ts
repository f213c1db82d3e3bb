/**
 * Holds the form and the buttons of every command to their wording, and to what Slack and Discord show without cutting
 * it.
 */
import { describe, expect, test } from 'vitest'
import { modal as discordModal } from '../../src/chat/discord/modal.ts'
import { modal as slackModal } from '../../src/chat/slack/modal.ts'
import type { Language } from '../../src/core/language.ts'
import { commandButton, type FormField } from '../../src/core/message.ts'
import { buildFormFields } from '../../src/orders/form-fields.ts'
import type { Entry } from '../../src/syntax/catalogue.ts'
import { labelSubmit, titleAct } from '../../src/syntax/labels/act-titles.ts'
import { labelLine, withWordedButtons } from '../../src/syntax/labels/buttons.ts'
import { catalogue } from '../commands/fixtures/harness.ts'
import { modalProblems } from '../stand-ins/discord/answer-rules.ts'
import { viewProblems } from '../stand-ins/slack/view-limits.ts'

/** Also those that appear only with certain values, and none behind "More". */
async function listAllFields(entry: Entry, language: Language): Promise<FormField[]> {
  const command = { ...entry.command, dependentArguments: () => ({ required: [], hidden: [] }) }
  const fields = await buildFormFields({ ...entry, command }, {}, language, undefined)
  return fields.map((field) => ({ ...field, isAdvanced: false }))
}

describe.each(['en', 'es'] as const)('in %s', (language) => {
  test('every field has a short label of its own, a plain hint, and choices in words', async () => {
    for (const entry of catalogue.entries) {
      const fields = await listAllFields(entry, language)
      expect.soft(new Set(fields.map(({ label }) => label)).size, entry.path).toBe(fields.length)

      for (const { name, label, hint = '', options = [] } of fields) {
        const place = `${entry.path}:${name}`
        expect.soft(label, place).toMatch(/^\p{Lu}[\p{L}\d '-]{1,29}$/u)
        expect.soft(hint, place).not.toMatch(/^$|[`{]|\b(?:true|false)\b/)
        expect.soft(hint.split('. ')[0]!.toLowerCase(), place).not.toBe(label.toLowerCase())
        for (const option of options) expect.soft(option.label, place).toMatch(/^(?:\p{Lu}|\d+ |iSCSI|pve\d)/u)
      }
    }
  })

  test('every form begins with what is required or what its command names, in at most seven fields', async () => {
    for (const entry of catalogue.entries) {
      const { mainArguments, positionals, args } = entry.command
      const named = mainArguments ?? positionals ?? Object.keys(args.shape)
      const fields = await buildFormFields(entry, {}, language, undefined)
      const limit = mainArguments ? fields.length : 5
      const needed = fields.filter(({ name, required }, index) => required || (named.includes(name) && index < limit))

      expect
        .soft(
          fields.filter(({ isAdvanced }) => !isAdvanced),
          entry.path,
        )
        .toEqual(needed)
      expect.soft(needed.length, entry.path).toBeLessThanOrEqual(7)
      expect.soft(needed.length > 0, entry.path).toBe(fields.length > 0)
    }
  })

  test('Slack takes every form, and cuts no title, label or hint', async () => {
    for (const entry of catalogue.entries) {
      const title = titleAct(entry, language)
      const fields = await listAllFields(entry, language)
      const labels = { submit: labelSubmit(entry, language), cancel: 'Cancel' }
      const view = slackModal({ card: 'c-1', title, text: title, fields, completes: [], labels, language }, 'slack:C1')

      expect.soft(viewProblems(view), entry.path).toEqual([])
      expect.soft([view.title.text, view.submit?.text], entry.path).toEqual([title, labels.submit])
      expect
        .soft(
          view.blocks.filter(({ type }) => type === 'input'),
          entry.path,
        )
        .toMatchObject(fields.map(({ label, hint }) => ({ label: { text: label }, hint: { text: hint } })))
    }
  })

  test('Discord takes every field, and cuts no title, label or hint', async () => {
    for (const entry of catalogue.entries) {
      const title = titleAct(entry, language)
      for (const field of await listAllFields(entry, language)) {
        const modal = discordModal(title, 'form.submit:c-1', [field])

        expect.soft(modalProblems(modal), entry.path).toEqual([])
        expect
          .soft(modal, entry.path)
          .toMatchObject({ title, components: [{ label: field.label, description: field.hint }] })
      }
    }
  })

  test('the button for every example is labelled in words', () => {
    for (const { input } of catalogue.entries.flatMap(({ command }) => command.examples))
      expect.soft(labelLine(input, language, catalogue), input).toMatch(/^\p{Lu}/u)
  })
})

test.each([
  ['vm start web1', 'en', 'Start web1'],
  ['vm shutdown web1 force:yes at:22:00', 'en', 'Shut down web1, force, 22:00'],
  ['drill run pve1 kind:power', 'es', 'Hacer un simulacro: pve1'],
  ['help vm create', 'es', 'Ayuda: Crear una VM'],
] as const)('the button for "%s" names as much as fits, and keeps its id and line', (line, language, label) => {
  const button = commandButton(line, line)
  const { actions } = withWordedButtons({ title: '', state: 'info', actions: [button] }, language, catalogue)

  expect(actions).toEqual([{ ...button, label }])
})
