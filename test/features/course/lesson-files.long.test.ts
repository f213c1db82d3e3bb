import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import {
  arrangeCourse,
  readBuiltInLessons,
  readOwnLessons,
} from '../../../src/features/course/lessons/lesson-folder.ts'
import { parseMarkdown, toCardText } from '../../../src/features/course/lessons/markdown.ts'
import { parseLesson } from '../../../src/features/course/lessons/parse-lesson.ts'

const example = readFileSync('examples/lessons/snapshots.yaml', 'utf8')

function read(files: Record<string, string | Buffer>, prepare = (_folder: string) => {}) {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-lessons-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, contents] of Object.entries(files)) writeFileSync(join(folder, name), contents)
  prepare(folder)

  const results = readOwnLessons(folder)
  const lessons = results.flatMap((result) => ('lesson' in result ? result.lesson : []))
  const faults = results.flatMap((result) =>
    'faults' in result ? result.faults.map((fault) => ({ ...fault, file: basename(result.file) })) : [],
  )
  return { lessons, faults }
}

const lineOf = (text: string, part: string) => text.slice(0, text.indexOf(part)).split('\n').length

describe('the built-in lessons', () => {
  const lessons = readBuiltInLessons()

  test('keep the ids under which progress is stored, and the letters of their questions', () => {
    const letters = lessons.map(
      ({ id, guided }) => `${id} ${'abc'[guided.question.answers.findIndex(({ isRight }) => isRight)]}`,
    )
    expect(letters).toEqual([
      'why-converge b',
      'choose-platform c',
      'host-requirements a',
      'network b',
      'create-cluster c',
      'quorum a',
      'shared-storage b',
      'vm-from-iso a',
      'templates-and-containers c',
      'ha-groups b',
      'shutdown-and-crash c',
      'two-nodes-lost a',
      'own-storage b',
      'find-faults c',
    ])
  })

  test.each(lessons.slice(0, -1))('$id draws other goals and other letters for other students', ({ drawChallenge }) => {
    const tasks = Array.from({ length: 30 }, (_, seed) => drawChallenge!(seed))
    expect(JSON.stringify(tasks)).not.toMatch(/\$\{/)
    expect(new Set(tasks.map(({ goal }) => goal.es)).size).toBeGreaterThan(2)
    expect(new Set(tasks.map(({ question }) => question.answers.findIndex(({ isRight }) => isRight))).size).toBe(3)
  })

  test.each(lessons)('$id has both languages, and fits into one chat message', ({ id, explanation, guided }) => {
    expect(explanation.es).not.toBe(explanation.en)
    for (const language of ['en', 'es'] as const) {
      const texts = [explanation, guided.goal, ...guided.steps].map((text) => toCardText(text[language]))
      // The last lesson lists all causes. With the lines that its card adds, it fits into the 3,000 of a section in
      // Slack.
      expect(texts.join('\n').length).toBeLessThan(id === 'find-faults' ? 2100 : 1750)
    }
  })

  test('leave the numbers from 14 on to 47 lessons of a teacher, and end with finding faults', () => {
    const files = Object.fromEntries(Array.from({ length: 48 }, (_, index) => [`${index}-n${index}.yaml`, example]))
    const own = read(files)
    expect(own.faults).toMatchObject([{ file: '47-n47.yaml' }])

    const ids = arrangeCourse(own.lessons).map(({ id }) => id)
    expect([ids[12], ids[13], ids[59], ...ids.slice(60)]).toEqual(['own-storage', 'own:n0', 'own:n46', 'find-faults'])
    expect(lessons.at(-1)).toMatchObject({ isOptional: false, drawChallenge: undefined })
  })
})

describe('the values of a challenge', () => {
  const drawOf = (text: string) => read({ 'a.yaml': text }).lessons[0]!.drawChallenge!
  const seeds = Array.from({ length: 20 }, (_, seed) => seed)

  test('follow from a seed alone as they did in release 0.3', () => {
    expect([1, 2, 3].map((seed) => drawOf(example)(seed).drawn)).toEqual([
      { vm: 'crm', home: 'pve3', gib: '3' },
      { vm: 'wiki', home: 'pve1', gib: '5' },
      { vm: 'blog', home: 'pve2', gib: '3' },
    ])
  })

  test('stay after their lists are edited', () => {
    const before = drawOf(example)(7)
    const drawEdited = drawOf(example.replace('[blog, wiki, crm]', '[shop, mail]').replace('2..8', '9..12'))
    expect(drawEdited(7, before.drawn)).toEqual(before)
    expect(drawEdited(7).goal.en).toMatch(/^(?:shop|mail) has crashed/)
  })

  test('are joined by a name that the edit has added, which gets another value of its pool', () => {
    const drawBefore = drawOf(example)
    const drawEdited = drawOf(example.replace('home: [', 'other, home, third: ['))
    for (const seed of seeds) {
      const before = drawBefore(seed).drawn
      const { drawn } = drawEdited(seed, before)
      expect(drawn).toMatchObject(before)
      expect([drawn.home, drawn.other, drawn.third].sort()).toEqual(['pve1', 'pve2', 'pve3'])
    }
  })

  test('may have a name that the edit has removed', () => {
    const drawEdited = drawOf(example.replace('    gib: 2..8\n', '').replaceAll(`\${gib}`, '3'))
    const { goal } = drawEdited(7, { vm: 'old', home: 'pve1', gib: '8' })
    expect(goal.en).toMatch(/^old has crashed.* 3 GiB/)
  })

  test('are drawn again if the edit has given a name another meaning', () => {
    const draw = drawOf(example)
    expect(draw(7, { vm: 'blog', home: 'pve1', gib: 'much' })).toEqual(draw(7))
  })
})

describe('a lesson file', () => {
  test.each([
    ['docs/guide/lesson-files.md', 'snapshots'],
    ['docs/es/lesson-files.md', 'instantaneas'],
  ])('stands whole in %s', (page, name) => {
    const text = readFileSync(`examples/lessons/${name}.yaml`, 'utf8')
    expect(readFileSync(page, 'utf8')).toContain(`\`\`\`yaml\n${text}\`\`\``)
    expect(read({ 'a.yaml': text }).faults).toEqual([])
  })

  const spanish = example.replace(/^title: .*/m, 'title: El año – “ñandú”')
  const inWindows1252 = spanish.replace('–', '\x96').replace('“', '\x93').replace('”', '\x94')

  test.each([
    ['UTF-8 with a byte order mark and CRLF', Buffer.from(`\uFEFF${spanish.replaceAll('\n', '\r\n')}`)],
    ['UTF-16', Buffer.from(`\uFEFF${spanish.replaceAll('\n', '\r\n')}`, 'utf16le')],
    ['ANSI', Buffer.from(inWindows1252.replaceAll('\n', '\r\n'), 'latin1')],
  ])('may be saved as %s, and shows its one language to everybody', (_encoding, bytes) => {
    const { lessons, faults } = read({ 'Lección 1.YML': bytes })
    expect(faults).toEqual([])
    expect(lessons[0]!.title).toEqual({ en: 'El año – “ñandú”', es: 'El año – “ñandú”' })
    expect(lessons[0]!.explanation.es).not.toContain('\r')
  })

  test.each([
    ['state: running', 'state: runing', 'must be one of running, stopped, deleted'],
    ['snapshot: any', 'snapshoot: any', 'Did you mean snapshot?'],
    ['node: pve1', 'node: "pve 1"', 'must be a node name'],
    ['- guest: web1', '- gest: web1', 'must have one of these keys: guest, online'],
    ['terms: [snapshot', 'terms: [photo', 'is not in the glossary'],
    ['steps:', 'stepps:', 'Did you mean steps?'],
    ['goal: ', 'goal: first: ', 'Put the text in quotes'],
    ['title: ', 'title: Backups: ', 'Put the text in quotes'],
    ['title: ', `title: ${'x'.repeat(60)}`, 'the limit is 60 characters'],
    [`- guest: \${vm}`, `- guest: \${machine}`, 'is not under challenge.draw'],
    ['gib: 2..8', 'gib: 8..2', 'a range such as 2..6'],
    ['gib: 2..8', 'gib: 1..999999999', 'at most 100'],
  ])('with %s written as %s names the line', (right, wrong, says) => {
    const text = example.replace(right!, wrong!)
    const { lessons, faults } = read({ 'a.yaml': text, 'b.yaml': example })
    expect(faults).toMatchObject([{ file: 'a.yaml', line: lineOf(text, wrong!) }])
    expect(faults[0]!.says.en).toContain(says)
    expect(faults[0]!.says.es).not.toBe(faults[0]!.says.en)
    expect(lessons.map(({ id }) => id)).toEqual(['own:b'])
  })

  test('is refused if only one of its drawn values does not fit', () => {
    const { faults } = read({ 'a.yaml': example.replace('[blog, wiki, crm]', '[blog, wiki, my crm]') })
    expect(faults[0]).toMatchObject({ path: 'challenge.start.blueprint.guests[0].name' })
  })

  test.each(['Un día 👩‍💻', '«Vuelta»'])('may have the title %s', (title) => {
    const { lessons } = read({ 'a.yaml': example.replace(/^title: .*/m, `title: ${title}`) })
    expect(lessons[0]!.title.es).toBe(title)
  })

  test.each([
    ['a guest that the start lacks', '- guest: web9', ['checks[0].guest']],
    ['a guest that students create', '- guest: web9\n    is: vm', []],
  ])('that checks %s has these warnings', (_, check, paths) => {
    const parsed = parseLesson(example.replace('- guest: web1', check), { id: 'own:a', isBuiltIn: false })
    expect('trials' in parsed && parsed.trials.warnings.map(({ path }) => path)).toEqual(paths)
  })

  test.each([
    ['examples/lessons/snapshots.yaml', 'this is a file: give the folder'],
    ['examples/no-lessons', 'the folder does not exist'],
  ])('is not found in %s, and the fault says why', (path, says) => {
    expect(readOwnLessons(path)).toMatchObject([{ faults: [{ says: { en: expect.stringContaining(says) } }] }])
  })

  test('needs exactly one right answer', () => {
    const { faults } = read({ 'a.yaml': example.replace('right: true', 'right: false') })
    expect(faults).toMatchObject([{ path: 'question.answers', says: { en: expect.stringContaining('exactly one') } }])
  })

  test('has all its faults listed at once', () => {
    const text = example
      .replace('state: running', 'state: on')
      .replace(/^title: .*\n/m, '')
      .replace('memory: 1G', 'memory: much')
    expect(read({ 'a.yaml': text }).faults.map(({ path }) => path)).toEqual([
      'title',
      'start.blueprint.guests[0].memory',
      'checks[0].state',
    ])
  })

  test.each([
    ['huge', `${example}#${'x'.repeat(300_000)}`, 'the limit is 256 KiB'],
    ['empty', '# nothing yet\n', 'the file is empty'],
    ['binary', Buffer.from([80, 75, 3, 4, 0, 0, 8, 0]), 'is not text'],
    ['a list', '- one\n- two\n', 'must be a map'],
    ['only a sentence', 'My first lesson', 'must be a map'],
    ['without a challenge in its challenge', `${example.split('challenge:')[0]}challenge: soon`, 'must be a map'],
  ])('that is %s is refused', (_kind, contents, says) => {
    expect(read({ 'a.yaml': contents }).faults.map((fault) => fault.says.en)).toEqual([expect.stringContaining(says)])
  })

  test('keeps its id when it is renumbered, and may not share it', () => {
    const { lessons, faults } = read({
      '10-quorum.yaml': example,
      '2-quorum.yaml': example,
      '3 constructor.yaml': example,
    })
    expect(lessons.map(({ id }) => id)).toEqual(['own:quorum', 'own:constructor'])
    expect(faults).toMatchObject([{ file: '10-quorum.yaml', says: { en: expect.stringContaining('2-quorum.yaml') } }])
  })

  test('is no folder, pipe or hidden copy', () => {
    const { faults } = read({ '._a.yaml': '\0', 'notes.txt': '' }, (folder) => {
      mkdirSync(join(folder, 'old.yaml'))
      execFileSync('mkfifo', [join(folder, 'pipe.yaml')])
    })
    expect(faults.map(({ file }) => file)).toEqual(['old.yaml', 'pipe.yaml'])
  })
})

describe('the Markdown of a lesson', () => {
  test.each(['>', '- ', '1. '])('stays as written with a thousand levels of %j', (marker) => {
    const markdown = `${marker.repeat(1000)}a`
    expect(toCardText(markdown)).toBe(markdown)
  })

  test.each([
    ['one\ntwo\n\nthree', 'one two\n\nthree'],
    ['# Plan\n\n**Never** stop *it*: `qm stop 100`', 'Plan\n\nNever stop it: `qm stop 100`'],
    ['Two:\n\n- a\n- b\n\n1. c\n2. d', 'Two:\n\n• a\n• b\n\n1. c\n2. d'],
    ['See [the wiki](https://pve.proxmox.com/wiki).', 'See the wiki (https://pve.proxmox.com/wiki).'],
    ['a < b & "c" <b onclick="x()">d</b>', 'a < b & "c" <b onclick="x()">d</b>'],
    ['<script>alert(1)</script>', '<script>alert(1)</script>'],
  ])('%j is %j on a card', (markdown, text) => expect(toCardText(markdown)).toBe(text))

  test.each([
    '<img src=x onerror=alert(1)>',
    '[a](javascript:alert(1))',
    '<javascript:alert(1)>',
    '![a](https://example.org/a.png)',
  ])('%s is only text on the page', (markdown) =>
    expect(parseMarkdown(markdown)).toEqual([{ tag: 'p', children: [expect.any(String)] }]),
  )
})
