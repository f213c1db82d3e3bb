import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { describeFileFault, loadLessons } from '../../../src/app/classroom/load-lessons.ts'
import { builtInFolder } from '../../../src/features/course/lessons/lesson-folder.ts'
import { call } from '../../../src/features/course/starting-steps.ts'
import { program } from '../../fixtures/test-installation.ts'
import { type CourseBot, startCourseBot } from './classroom/course-bot.ts'
import { openTask } from './lesson-cluster.ts'
import { commandsIn, reader } from './reader.ts'

const example = readFileSync('examples/lessons/instantaneas.yaml', 'utf8')
const folder = mkdtempSync(join(tmpdir(), 'quorum-lessons-'))
let course: CourseBot

const lineOf = (part: string) => example.slice(0, example.indexOf(part)).split('\n').length

/** Runs a check that is expected to fail. It does not block, because the bot of these tests is in this process. */
async function runFailingCheck(
  lessons: string,
  language: string,
): Promise<{ code: number; stdout: string; stderr: string }> {
  const args = [`${program}/src/cli.js`, 'class', '--lessons', lessons, '--check', '--language', language]
  return promisify(execFile)(process.execPath, args).catch((error) => error)
}

const everyFault = `
title: All at once
explanation: Much is wrong.
start:
  cluster: ceph
  blueprint:
    storage:
      - { id: Storage, type: lvm, vg: vg_array, shared: true }
      - { id: dumps, type: dir, path: /srv/dumps, content: backup }
    guests:
      - { id: 100, name: one, node: pve1, memory: 1G, disk: vms:4G }
      - { id: 101, name: two, node: pve1, memory: 1G, disk: Storage:4G, iso: NASAccess:iso/debian-12.iso }
      - { id: 102, name: old, node: pve1, memory: 1G, disk: Storage:4G }
    ha:
      prefer: { only: { pve1: 1 } }
      guests: [{ guest: 100, prefer: only }]
  faults:
    - strict-rule: only
    - frozen: two
    - full-storage: NASAccess
    - pulled-disk: pve2
    - wait: 30s
goal: all is well.
checks:
  - { guest: one, startsAnywhere: true }
  - { guest: one, ha: false }
  - { guest: two, state: running, iso: none, disk: 8G }
  - { guest: old, state: deleted }
  - ceph: healthy
question:
  text: Well?
  answers: [{ text: Yes, feedback: Good, right: true }, { text: No, feedback: Again }]
`

beforeAll(async () => {
  writeFileSync(join(folder, '1-vuelta.yaml'), example.replaceAll('\n', '\r\n'))
  writeFileSync(join(folder, '2-rota.yaml'), example.replace('state: running', 'state: encendida'))
  writeFileSync(join(folder, '3-sin-disco.yaml'), example.replace('disk: local-lvm:4G', 'disk: nada:4G'))
  writeFileSync(join(folder, '4-todo.yaml'), everyFault)
  course = await startCourseBot({ classroom: { students: ['web:*'], teachers: [], size: 5, lessons: folder } })
})
afterAll(async () => {
  await course.close()
  rmSync(folder, { recursive: true })
})

test('quorum class names the file and the line of each fault, also of one that only a cluster finds', async () => {
  const { code, stdout, stderr } = await runFailingCheck(folder, 'es')
  expect(stderr).toContain(`2-rota.yaml:${lineOf('state: running')}: checks[0].state debe ser uno de estos: running`)
  expect(stderr).toMatch(new RegExp(`3-sin-disco.yaml:${lineOf('- { id: 100')}: .* no se puede preparar.*nada`))
  expect(stdout).toBe('Tus lecciones: 14. Un camino de vuelta · 15. All at once\n')
  expect(code).toBe(1)
})

test('the built-in lessons pass the checks for those of a teacher', async () => {
  expect(await loadLessons(builtInFolder)).toMatchObject({ faults: [], warnings: [] })
})

test('a command that does not exist and a challenge that is met from its start are named, and the lesson stays', async () => {
  const english = readFileSync('examples/lessons/snapshots.yaml', 'utf8')
  const text = english
    .replace('vm snapshots web1', 'vm snapshoots web1')
    .replace('A stopped VM can', 'Try `/pve revive it`. A stopped VM can')
    .replace('    snapshot: any\n', '    snapshot: any\n    solution: [vm start web1, vm photo web1]\n')
    .replace(/ {4}faults:\n.*\n/, '')
    .replace('      snapshot: crashed\n', '')
    .replace('gib: 2..8', 'gib: [2, 1]')
  const own = mkdtempSync(join(folder, 'own-'))
  writeFileSync(join(own, 'a.yaml'), text)

  const { code, stdout, stderr } = await runFailingCheck(own, 'en')
  const lineOfPart = (part: string) => text.slice(0, text.indexOf(part)).split('\n').length
  expect(stderr.match(/a\.yaml:.*/g), stderr).toEqual([
    expect.stringContaining(`a.yaml:${lineOfPart('snapshoots')}: steps[1] names a command that does not exist`),
    expect.stringContaining(`a.yaml:${lineOfPart('vm photo')}: checks[0].solution[1] names a command`),
    expect.stringMatching(`a.yaml:${lineOfPart('    - guest')}: challenge.checks are all met .*gib: 1`),
    expect.stringContaining(`a.yaml:${lineOfPart('revive')}: challenge.hints[0] names a command`),
  ])
  expect(stdout).toContain('14. A way back')
  expect(code).toBe(1)
})

test.each([
  ['vm stop tag:lab limit:1', 'limit'],
  ['vm detener etiqueta:lab límite:1', 'límite'],
])('the argument that %s does not take is named', async (line, argument) => {
  const own = mkdtempSync(join(folder, 'own-'))
  const english = readFileSync('examples/lessons/snapshots.yaml', 'utf8')
  writeFileSync(join(own, 'a.yaml'), english.replace('vm snapshots web1', line))

  expect((await loadLessons(own)).warnings.map((fault) => describeFileFault(fault, 'en'))).toEqual([
    expect.stringContaining(`steps[1] uses ${argument}, which the command does not take: ${line}.`),
  ])
})

test('a student passes a lesson in Spanish alone and its challenge, whatever the other files', async () => {
  const student = reader(course.student('ana', 'en'))
  const { title, text } = (await student.say('learn start 14')).message
  expect(title).toBe('Lesson 14: Un camino de vuelta')
  await student.run(...commandsIn(text!.match(/^\d\. .*/gm)!.join()))
  expect((await student.press(await student.reachQuestion(), 'B')).message.text).toContain('qm snapshot 100 original')

  const goal = (await student.say('learn challenge')).message.text!
  const [, vm, gib] = /^(\w+) se cayó.* con (\d) GiB/.exec(goal)!
  await student.run(`vm snapshot ${vm} caida`, `vm set ${vm} memory:${gib}G`, `vm start ${vm}`)
  const question = await student.reachQuestion()
  const letter = /^(\w)\) Se pierden/m.exec(question.message.text!)![1]!
  expect((await student.press(question, letter)).message.title).toBe('Challenge 14: 10 of 10')
})

test('the faults of a file are there, and the checks see each', async () => {
  const { after, solution } = await openTask(course.bot().registry!.lessons[14]!.guided)
  expect((await after()).split('\n')).toEqual([
    'one could not start on pve2, pve3: its group only is restricted to other nodes.',
    'HA still manages one.',
    'The disk of two is too small: 4 GiB of 8 GiB.',
    'two still has an ISO image in its drive.',
    'two is paused.',
    'old still exists.',
    expect.stringMatching(/^OSD \d on pve2 is down/),
  ])
  expect(await after(call('DELETE', '/cluster/ha/resources/vm:100'))).not.toMatch(/\bone\b/)
  expect(await solution()).toContain('vm disk resize two scsi0 8G')
})

test('the commands of the last hint meet the goal of that lesson, which has no challenge', async () => {
  const student = reader(course.student('eva', 'en'))
  await student.say('learn start 15')
  await student.run(...commandsIn((await student.say('learn hint')).message.text!.split('\n\n')[0]))

  await student.press(await student.reachQuestion(), 'A')
  expect((await student.say('learn challenge')).message.error?.code).toBe('no-challenge')
})

test('an open challenge keeps its VM after the teacher has edited the list', async () => {
  const student = course.student('ana', 'en')
  const before = (await student.say('learn challenge 14')).message.text!
  const edited = example.replace(/vm: \[.*\]/, 'vm: [otra, distinta]')
  expect(edited).not.toBe(example)

  await course.restart({}, async () => {
    writeFileSync(join(folder, '1-vuelta.yaml'), edited)
    for (const file of ['2-rota.yaml', '3-sin-disco.yaml', '4-todo.yaml']) rmSync(join(folder, file))
  })
  expect((await student.say('learn challenge 14')).message.text).toBe(before)
})

test('a student whose lesson was removed goes on with the course', async () => {
  await course.restart({ classroom: { students: ['web:*'], teachers: [], size: 5 } })
  const student = course.student('ana', 'en')
  expect((await student.say('learn check')).message.error?.code).toBe('lesson-not-loaded')
  expect((await student.say('learn next')).message.title).toContain('Lesson 1 of 13')
})
