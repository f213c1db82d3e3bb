/**
 * Takes each command's refused examples, adds further valid arguments, and presses each button of the refusal. No
 * typed argument may be lost unless the button's label says so.
 */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { z } from 'zod'
import type { Language } from '../../src/core/language.ts'
import { type Action, commandButton, isProposal, type Message, opensForm } from '../../src/core/message.ts'
import type { Order } from '../../src/core/order.ts'
import { describeArg, findChangingArgument } from '../../src/core/values/args.ts'
import { readLine } from '../../src/orders/read-order.ts'
import { takesAt } from '../../src/syntax/at-argument.ts'
import type { Entry } from '../../src/syntax/catalogue.ts'
import { hintRules } from '../../src/syntax/hint-rules.ts'
import { labelField } from '../../src/syntax/labels/field-labels.ts'
import { readArguments } from '../../src/syntax/parse.ts'
import { spellLine } from '../../src/syntax/spell-line.ts'
import { quoteArg } from '../../src/syntax/write-line.ts'
import { openExampleHarness } from '../commands/fixtures/example-harness.ts'
import { openHaHarness } from '../commands/fixtures/ha-harness.ts'
import { type CommandHarness, catalogue, strings } from '../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await openExampleHarness()
})
afterAll(() => harness.close())

type Card = Message & { key: string }
type Arguments = Record<string, string>

/** Values to try for an argument that no example of its command has. */
const usualValues = ['true', '2', '512', '4G', '3d', '192.0.2.7/24', '192.0.2.1', 'PROD']

function read(line: string): { entry: Entry; values: Arguments } {
  const { entry, rest } = readLine(line, catalogue)
  const { values, at, cluster, explain } = readArguments(rest, entry.command).given
  const common = Object.entries({ at, cluster, explain: explain ? 'true' : undefined }).filter(([, value]) => value)
  return { entry, values: { ...values, ...(Object.fromEntries(common) as Arguments) } }
}

/** Returns a valid `name:value` for each argument that the line lacks. */
function listFurtherArguments(line: string): string[] {
  const { entry, values } = read(line)
  const { args, examples } = entry.command
  const accepted = examples.filter(({ refuses }) => !refuses).map(({ input }) => read(input).values)

  const further: Arguments = { cluster: 'main' }
  for (const [name, schema] of Object.entries<z.ZodType>(args.shape)) {
    const candidates = [...accepted.flatMap((other) => other[name] ?? []), ...(describeArg(schema).options ?? [])]
    const value = [...candidates, ...usualValues].find((candidate) => schema.safeParse(candidate).success)
    if (value !== undefined) further[name] = value
  }
  if (takesAt(entry.command)) further.at = 'in 2h'

  const lacking = Object.entries(further).filter(([name]) => !(name in values))
  return lacking.map(([name, value]) => `${name}:${quoteArg(value)}`)
}

function say(line: string, language: Language): Promise<Card> {
  harness.forgetLanguages()
  return harness.say(spellLine(line, language, catalogue), 'admin', language)
}

/** Adds each further argument that leaves the refusal as it is. */
async function extend(input: string, code: string): Promise<string> {
  let line = input
  for (const argument of listFurtherArguments(input)) {
    const { error } = await say(`${line} ${argument} --explain`, 'en')
    if (error?.code === code) line += ` ${argument}`
  }
  return line
}

/** Presses a button. Returns its answer, and the order that it has queued or that now waits for the person. */
async function press(card: Card, button: Action): Promise<{ reply?: Message; order?: Order; hasRun: boolean }> {
  const jobCount = harness.enqueued.length
  const { reply } = await harness.click(card.key, button.id, 'admin')
  const pending = await harness.services.pendingOrders.find(harness.outbox.keys.at(-1)!)
  const job = harness.enqueued[jobCount]
  const order = job ?? pending?.order
  return { ...(reply && { reply }), ...(order && { order }), hasRun: job !== undefined || reply?.state === 'ok' }
}

/** Returns what is wrong with one button of the refusal of `line`. */
async function checkButton(line: string, card: Card, button: Action, language: Language): Promise<string[]> {
  const typed = read(line)
  const offered = read(button.line!)
  const { reply, order, hasRun } = await press(card, button)
  const { code, hint, commands = [] } = card.error!
  const faults: string[] = []

  const asksFirst = opensForm(button.id) || isProposal(button.id)
  if (asksFirst && hasRun) faults.push('runs although it should ask')
  if (/\b(?:NAME|NOMBRE|NODE|ADDRESS|SIZE)\b|…/.test(button.line!)) faults.push('has a placeholder')
  // The correction of a mistyped word, or an argument that the hint adds, is only on its button.
  const isCorrection = offered.entry.file === typed.entry.file
  if (!asksFirst && !isCorrection && !(commands.includes(button.line!) && hint.includes(button.line!)))
    faults.push('is not the hint')

  // The label of another command names another act, and a list changes nothing.
  const changingArgument = findChangingArgument(offered.entry.command.args)
  const isBare = Object.keys(offered.values).every((name) => name === 'cluster')
  const isList = !order && (changingArgument === undefined ? isBare : !(changingArgument in offered.values))
  if (offered.entry.file !== typed.entry.file || isList) return faults
  if (reply?.error?.code === code && !opensForm(button.id)) faults.push('is refused in the same way')

  // A form shows each value before anything runs, and leaves out the one that the refusal is about.
  const isAsked = (name: string): boolean => reply?.form?.fields.some((field) => field.name === name) === true
  const isNamed = (name: string): boolean =>
    button.label.toLowerCase().includes(labelField(typed.entry, name, language).toLowerCase())
  const lost = Object.keys(typed.values).filter((name) => !(name in offered.values) && !isNamed(name))
  const isSwap = /instead$|^Mejor /.test(button.label)
  const isShown = isSwap ? lost.length <= 1 || asksFirst : lost.length <= 1 && lost.every(isAsked)
  if (!isShown) faults.push(`loses ${lost.join(', ')}`)

  const { at, cluster: _cluster, explain, ...values } = offered.values
  if (explain && order && hasRun) faults.push('runs despite --explain')
  if (order && Object.keys(values).some((name) => !(name in order.values))) faults.push('orders less than its line')
  if (order && at !== undefined && !('at' in order.values) && !order.dueAtMs) faults.push('loses its time')
  return faults
}

const refusedExamples = catalogue.entries
  .filter(({ path, file }) => path === file)
  .flatMap(({ command }) => command.examples)
  .flatMap(({ input, refuses }) => (refuses ? [{ input, code: refuses }] : []))

const listButtons = ({ actions = [] }: Message): Action[] =>
  actions.filter(({ line }) => line !== undefined && !line.startsWith('help'))

test('no button of a refused example loses an argument that its label does not name', async () => {
  const faults: string[] = []
  let extendedCount = 0

  for (const { input, code } of refusedExamples) {
    if (listButtons(await say(input, 'en')).length === 0) continue

    const extended = await extend(input, code)
    if (extended !== `${input} cluster:main`) extendedCount += 1

    const variants: [string, Language][] = [
      [`${extended} --explain`, 'en'],
      [extended, 'es'],
    ]
    for (const [line, language] of variants) {
      const card = await say(line, language)
      if (card.error?.code !== code) continue

      for (const button of listButtons(card)) {
        const found = await checkButton(line, card, button, language)
        faults.push(...found.map((fault) => `${line} → [${button.label}] ${button.line}: ${fault}`))
      }
    }
  }

  expect(faults).toEqual([])
  expect(harness.reported).toEqual([])
  expect(extendedCount).toBeGreaterThan(100)
}, 600_000)

test('a VM that must be created on the node of its template keeps its memory and its VLAN', async () => {
  const card = await say('vm create d1 template:debian-12-template node:pve2 memory:8G vlan:20 tags:PROD', 'en')
  const line = 'vm create d1 template:debian-12-template node:pve1 memory:8G vlan:20 tags:PROD storage:local-lvm'
  expect(card.error).toMatchObject({ hint: line, commands: [line] })

  const { order, hasRun } = await press(card, card.actions![0]!)
  expect([order?.values, hasRun]).toEqual([read(line).values, true])
})

test('a line in the remark of a hint keeps the group, all guests and the time', async () => {
  const refusal = await say('ha add db1 guests:web1 group:ha-rule comment:"a, b" at:sat 22:00', 'en')
  expect(refusal.error?.hint).toContain(
    '`ha add db1 guests:web1 group:ha-rule comment:"a, b" at:"sat 22:00" anyway:true`',
  )
})

test.each([
  // A correction replaces a typed value, also in a slash command of Discord.
  ['/node network pve3 vmbr0 console:false mtu:9000', 'node network pve3 vmbr0 console:true mtu:9000'],
  ['incident note the switch was off', 'incident note i-4f2a9c the switch was off'],
  ['vm snapshot ha1 before at:22:00', 'backup run 110 at:22:00'],
  // An earlier step happens now, but in the same cluster.
  ['vm delete web1 at:22:00 cluster:main', 'vm stop web1 cluster:main'],
])('%s is answered with %s', async (typed, line) => {
  const { error, actions } = await say(typed, 'en')
  expect([error?.commands, actions?.[0]?.line]).toEqual([[line], line])
})

test.each([
  ['en', 'Use clean, without day', 'start:true'],
  ['es', 'Usar clean, sin día', 'start:sí'],
] as const)('the label names an argument that the correction removes (%s)', async (language, label, start) => {
  const { actions } = await say('vm rollback app1 day:2020-12-24 start:true', language)
  expect(actions).toEqual([{ ...commandButton(`vm rollback 120 clean ${start}`, label), style: 'primary' }])
})

test.each(['vm create d2 template:web1 vlan:20'])(
  'the button of %s asks before it changes more than was typed',
  async (line) => {
    const card = await say(line, 'en')
    const { reply, hasRun } = await press(card, card.actions![0]!)
    expect([reply?.state, reply?.actions?.[0]?.id, hasRun]).toEqual(['waiting', 'confirm', false])
  },
)

test('a line with a placeholder opens the form with the typed values', async () => {
  const card = await say('storage download https://example.com/download storage:local', 'en')
  expect(card.error?.commands).toEqual([])

  const { reply, order } = await press(card, card.actions![0]!)
  expect(reply?.form).toBeDefined()
  expect(order?.values).toEqual({ url: 'https://example.com/download', storage: 'local' })
})

test.each([
  'storage download https://example.com/a.iso?token=hunter2 storage:Storage',
  'ha add ha1 state:stopped comment:"password: hunter2"',
])('no secret of %s is stored in the hint or in a button', async (line) => {
  const { error, actions = [] } = await say(line, 'en')
  expect(JSON.stringify([error, actions])).not.toContain('hunter2')
  expect(actions.map(({ id }) => opensForm(id))).toContain(false)
})

test('a refusal after a form leaves the form open with its values', async () => {
  const form = await say('vm create vlan:10 --explain', 'en')
  const values = { name: 'd3', template: 'debian-12-template', node: 'pve2', vlan: '20' }
  const { message, reply } = await harness.click(form.key, 'form.submit', 'admin', values)
  expect([reply, message.error?.code]).toEqual([undefined, expect.any(String)])
  expect(message.form?.fields.find(({ name }) => name === 'vlan')?.value).toBe('20')
})

test('each rule for a hint names an error that exists', () => {
  const codes = [strings.en, ...catalogue.entries.map(({ command }) => command.text.en)].flatMap(({ errors = {} }) =>
    Object.keys(errors),
  )
  expect(Object.keys(hintRules).filter((key) => !codes.includes(key.split(':').at(-1)!))).toEqual([])
})

test('a guest whose bridge one node lacks is added to the typed group', async () => {
  const site = await openHaHarness()
  onTestFinished(() => site.close())
  site.sim.cluster.nodes[0]!.interfaces.push({ iface: 'vmbr1', type: 'bridge', active: 1, autostart: 1 })
  await site.machine(105, 'dmz', { config: { scsi0: 'Storage:1', net0: 'virtio,bridge=vmbr1' } })
  await site.say('ha group create shop nodes:pve1,pve2')

  const card = await site.say('ha add dmz group:shop')
  expect(card.error?.commands).toEqual(['ha add 105 group:shop anyway:true'])
  await site.click(card.key, card.actions![0]!.id)
  expect(site.enqueued.at(-1)?.values).toEqual({ guest: '105', group: 'shop', anyway: 'true' })

  const { actions } = await site.say('ha group set shop guests:dmz')
  expect(actions?.map(({ line }) => line)).toEqual(['ha group set shop guests:dmz anyway:true'])
})
