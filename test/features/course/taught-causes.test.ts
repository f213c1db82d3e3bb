import { describe, expect, test } from 'vitest'
import { languages } from '../../../src/core/language.ts'
import { normalizeWord } from '../../../src/core/normalize-word.ts'
import { interpret } from '../../../src/dialog/resolver/interpret.ts'
import { causes } from '../../../src/features/course/exam/diagnosis.ts'
import { findTerm } from '../../../src/features/course/glossary.ts'
import { readBuiltInLessons } from '../../../src/features/course/lessons/lesson-folder.ts'
import { toCardText } from '../../../src/features/course/lessons/markdown.ts'
import { listRequired } from '../../../src/features/course/progress.ts'
import { readLine } from '../../../src/orders/read-order.ts'
import { readArguments } from '../../../src/syntax/parse.ts'
import { spellOption } from '../../../src/syntax/spanish-arguments.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'

const answerTo = (question: string) => interpret(question, catalogue).candidates[0]?.line

describe.each(languages)('in %s, a cause of the exam', (language) => {
  const lines = listRequired(readBuiltInLessons()).flatMap(({ explanation }) =>
    toCardText(explanation[language]).split('\n'),
  )
  const words = causes.map((cause) => spellOption(cause, language))

  test.each(words)('%s has a line in a required lesson, with a command that changes something', (word) => {
    const line = lines.find((candidate) => normalizeWord(candidate).startsWith(normalizeWord(`• ${word}: `)))
    expect(line).toBeDefined()

    const commands = [...line!.matchAll(/`([^`]+)`/g)].map(([, code]) => readLine(code!, catalogue))
    expect(commands.flatMap(({ entry, rest }) => readArguments(rest, entry.command).faults)).toEqual([])
    expect(commands.some(({ entry }) => entry.command.risk !== 'reads' || entry.path === 'learn restore')).toBe(true)
  })

  test.each(words)('%s is in the glossary under that word, and a question finds it', (word) => {
    const { name } = findTerm(word)![language]
    expect(normalizeWord(name).replaceAll(' ', '-')).toContain(normalizeWord(word))
    expect(answerTo(language === 'es' ? `qué es ${word}` : `what does ${word} mean`)).toBe(`glossary ${name}`)
  })
})

test.each([
  ['qué es un bloqueo', 'glossary Bloqueada'],
  ['qué es congelado', 'glossary Congelada'],
  ['qué es degradado', 'glossary Degradado'],
  ['what is a lock', 'glossary Locked'],
  ['what is frozen', 'glossary Frozen'],
  ['what is offline', 'down'],
  ['what is stopped', 'vm list running:false'],
  ['what is full', 'storage list'],
  ['qué está caído', 'down'],
])('"%s" is answered by %s', (question, line) => expect(answerTo(question)).toBe(line))
