/**
 * Checks that the chat examples in the README work. Each block of commands is pasted as one message, and after that we
 * only press buttons, as a reader would.
 */
import { readFileSync } from 'node:fs'
import { expect } from 'vitest'
import type { Language } from '../../../src/core/language.ts'
import type { Phone } from '../../chat/phones.ts'
import { until } from '../../until.ts'

const readmes = { en: 'README.md', es: 'docs/es/README.md' }

/** For each `/pve` block in the README, in order: the lab scenario it needs, and the result of its last command. */
const expectedResults = [
  { scenario: 'cluster', result: /(?:Drill passed|Simulacro superado): .*web1/ },
  { scenario: 'cluster', result: /web1 (?:is in HA group|está en el grupo de HA) web/ },
  { scenario: 'empty', result: /pve2 (?:joined|se unió)/ },
]

export type Reader = Pick<Phone, 'type' | 'buttons' | 'read'>

/** Pastes the README's blocks for this scenario, and waits for each to produce its expected result. */
export async function pasteReadme(reader: Reader, language: Language, scenario: 'cluster' | 'empty'): Promise<void> {
  const blocks = readFileSync(readmes[language], 'utf8').match(/(?:^\/pve .*\n)+/gm)!
  expect(blocks).toHaveLength(expectedResults.length)

  for (const [index, expected] of expectedResults.entries()) {
    if (expected.scenario !== scenario) continue
    expect(await reader.read()).not.toMatch(expected.result)
    await reader.type(blocks[index]!)
    await agreeUntil(reader, expected.result)
  }
  if (scenario === 'cluster') await pasteSentences(reader, language)
}

/**
 * Pastes the README's block of plain sentences (a question and a change, without `/pve`) and waits for both replies.
 */
async function pasteSentences(reader: Reader, language: Language): Promise<void> {
  const [, block] = /^```chat\n([^`]+)\n```/m.exec(readFileSync(readmes[language], 'utf8'))!
  const answers = [/No failure is known|Sin fallas conocidas/, /(?:Change|Cambiar) VM \d+ \(web1\)\?/]
  for (const answer of answers) expect(await reader.read()).not.toMatch(answer)

  await reader.type(block!)
  for (const answer of answers) await until(async () => answer.test(await reader.read()), String(answer))
}

/** Presses each Confirm and Approve button once, until the chat matches `result` and no Cancel button is left. */
async function agreeUntil(reader: Reader, result: RegExp): Promise<void> {
  const pressed = new Set<string>()

  async function pressNextButton(): Promise<boolean> {
    const buttons = await reader.buttons()
    const next = buttons.find(({ card, id }) => ['confirm', 'approve'].includes(id) && !pressed.has(card + id))
    if (!next) return result.test(await reader.read()) && buttons.every(({ id }) => id !== 'cancel')

    pressed.add(next.card + next.id)
    await next.press(next.id === 'approve' ? 'operator' : 'admin')
    return false
  }

  await until(pressNextButton, String(result), 180_000).catch(async (error: Error) => {
    throw new Error(`${error.message}; the chat says:\n${(await reader.read()).slice(-3000)}`)
  })
}
