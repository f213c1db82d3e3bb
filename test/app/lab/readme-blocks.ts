/** Pastes the blocks that a README prints, each as one message, and otherwise only presses buttons. */
import { readFileSync } from 'node:fs'
import { expect } from 'vitest'
import type { Language } from '../../../src/core/language.ts'
import type { Phone } from '../../chat/phones.ts'
import { until } from '../../until.ts'

const readmes = { en: 'README.md', es: 'docs/es/README.md' }

/** For each block, the lab that it is for and the result of its last line. */
const endings = [
  { scenario: 'cluster', result: /(?:Drill passed|Simulacro superado): .*web1/ },
  { scenario: 'cluster', result: /web1 (?:is in HA group|está en el grupo de HA) web/ },
  { scenario: 'empty', result: /pve2 (?:joined|se unió)/ },
]

export type Reader = Pick<Phone, 'type' | 'buttons' | 'read'>

export async function pasteReadme(reader: Reader, language: Language, scenario: 'cluster' | 'empty'): Promise<void> {
  const blocks = readFileSync(readmes[language], 'utf8').match(/(?:^\/pve .*\n)+/gm)!
  expect(blocks).toHaveLength(endings.length)

  for (const [index, ending] of endings.entries()) {
    if (ending.scenario !== scenario) continue
    expect(await reader.read()).not.toMatch(ending.result)
    await reader.type(blocks[index]!)
    await agreeUntil(reader, ending.result)
  }
  if (scenario === 'cluster') await pasteSentences(reader, language)
}

/** The block without `/pve` has a question and a change. Each gets its answer. */
async function pasteSentences(reader: Reader, language: Language): Promise<void> {
  const [, block] = /^```chat\n([^`]+)\n```/m.exec(readFileSync(readmes[language], 'utf8'))!
  const answers = [/No failure is known|Sin fallas conocidas/, /(?:Change|Cambiar) VM \d+ \(web1\)\?/]
  for (const answer of answers) expect(await reader.read()).not.toMatch(answer)

  await reader.type(block!)
  for (const answer of answers) await until(async () => answer.test(await reader.read()), String(answer))
}

/** Presses each Confirm and Approve once. */
async function agreeUntil(reader: Reader, result: RegExp): Promise<void> {
  const pressed = new Set<string>()

  async function agree(): Promise<boolean> {
    const buttons = await reader.buttons()
    const next = buttons.find(({ card, id }) => ['confirm', 'approve'].includes(id) && !pressed.has(card + id))
    if (!next) return result.test(await reader.read()) && buttons.every(({ id }) => id !== 'cancel')

    pressed.add(next.card + next.id)
    await next.press(next.id === 'approve' ? 'operator' : 'admin')
    return false
  }

  await until(agree, String(result), 180_000).catch(async (error: Error) => {
    throw new Error(`${error.message}; the chat says:\n${(await reader.read()).slice(-3000)}`)
  })
}
