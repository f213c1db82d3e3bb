/**
 * Walks the form of every command through each of its choices, forwards and back. After each step the form can be sent,
 * and a field that is left empty gives the default that it states.
 */
import { afterAll, expect, test } from 'vitest'
import { modal as discordModal } from '../../src/chat/discord/modal.ts'
import type { Plan } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import type { FormField } from '../../src/core/message.ts'
import type { Order } from '../../src/core/order.ts'
import { describeArg, findArg } from '../../src/core/values/args.ts'
import { Forms } from '../../src/dialog/forms.ts'
import { fillForm, showForm } from '../../src/orders/form.ts'
import { listIrrelevant } from '../../src/orders/form-fields.ts'
import { planOrder } from '../../src/orders/planning.ts'
import { readOrder } from '../../src/orders/read-order.ts'
import type { Entry } from '../../src/syntax/catalogue.ts'
import { argumentFaults } from '../../src/syntax/parse.ts'
import { parseLine } from '../../src/syntax/parse-line.ts'
import { CommandHarness, catalogue } from '../commands/fixtures/harness.ts'
import { freezeCluster } from '../commands/fixtures/read-each-once.ts'

type Values = Record<string, string>

const harness = await CommandHarness.open()
const { services } = harness
const forms = new Forms(services)
await harness.machine(100, 'web1')
// A second template differs from the lab's in every default, and every node can clone it.
const config = { cores: 2, sockets: 2, memory: 1536, scsi0: 'Storage:4', ide0: 'Storage:cloudinit' }
await harness.machine(9001, 'shared-template', { config })
const converting = await harness.proxmox.convertToTemplate({ node: 'pve1', kind: 'qemu', vmid: 9001 })
if (converting) await harness.ended(converting)
await freezeCluster(harness)
services.decisionTimeoutMs = 3_600_000
afterAll(() => harness.close())

/** Without any value these commands only report on the cluster, and never ask with a form. */
const firstValues: Record<string, Values> = {
  capacity: { count: '1' },
  'backup schedule': { at: '02:30' },
}

/** A form as the web chat and Slack hold it: they keep every edit, and send the fields that are shown. */
class OpenForm {
  fields: FormField[] = []
  readonly #edits: Values = {}
  readonly #entry: Entry
  readonly order: Order

  private constructor(entry: Entry, order: Order) {
    this.#entry = entry
    this.order = order
  }

  static async open(entry: Entry, event: string): Promise<OpenForm> {
    const typed = { event, identity: 'web:admin', target: 'web:general', text: entry.path, locales: [] }
    const form = new OpenForm(entry, await readOrder(typed, { language: 'en', tz: 'UTC' }, services))
    await showForm(form.order, services)
    await form.enter(firstValues[entry.path] ?? {})
    return form
  }

  /** Enters the values, and then fills in whatever the form requires. */
  async enter(values: Values): Promise<void> {
    Object.assign(this.#edits, values)
    this.fields = (await forms.reopen({ card: this.order.card, identity: 'web:admin', values: this.#edits }))!.fields

    const missing = this.fields.filter(({ required, value }) => required && !value)
    if (missing.length === 0) return
    await this.enter(Object.fromEntries(missing.map((field) => [field.name, inventValue(this.#entry, field)])))
  }

  get submission(): Values {
    return Object.fromEntries(this.fields.map(({ name, value = '' }) => [name, value]))
  }
}

/** Returns a valid value for a field: its first option, or one from the examples of its command. */
function inventValue({ command }: Entry, { name, options }: FormField): string {
  const inExamples = command.examples
    .filter(({ refuses }) => refuses === undefined)
    .map(({ input }) => parseLine(input, catalogue))
    .map((parsed) => (parsed.entry ? parsed.given.values[name] : undefined))
  const candidates = [options?.[0]?.value, ...inExamples, 'sample']
  return candidates.find((value) => findArg(command.args, name)!.safeParse(value).data !== undefined)!
}

async function tryPlan(order: Order): Promise<Plan | UserError> {
  try {
    return await planOrder(order, services)
  } catch (error) {
    if (error instanceof UserError) return error
    throw error
  }
}

/**
 * The fields that differ although the values are the same. Naming a template's own storage makes a full clone, and
 * `capacity` lists the size only if its title doesn't have all of it.
 */
const incidentalFields = ['Clone', 'Data to copy', 'Size']

/** Returns what a plan tells the user. An answer's title is left out, because it may quote what was typed. */
function summarize(plan: Plan | UserError): unknown {
  if (plan instanceof UserError) return plan.code

  const { fields = [] } = plan.kind === 'answer' ? plan.answer : plan
  const compared = fields.filter(({ name }) => !incidentalFields.includes(name))
  return plan.kind === 'answer' ? [plan.answer.text, plan.answer.table, compared] : [plan.title, compared]
}

/** Returns the value that a field's hint states as its default, unless the hint describes it in words. */
function readStatedDefault({ command }: Entry, field: FormField): string | undefined {
  const stated = /Default: (\S+)(?: \(.*\))?$/.exec(field.hint ?? '')?.[1]
  if (field.default !== undefined) expect.soft(stated, field.name).toBe(field.default)
  return (
    field.default ??
    (/^\d/.test(stated ?? '') && findArg(command.args, field.name)!.safeParse(stated).success ? stated : undefined)
  )
}

let checkedDefaultCount = 0

async function checkState(entry: Entry, form: OpenForm, place: string): Promise<void> {
  const order = fillForm(form.order, form.submission, services)
  expect.soft(argumentFaults(order, entry.command), place).toEqual([])
  const irrelevant = listIrrelevant(entry.command, order.values).filter((name) => name in order.values)
  expect.soft(irrelevant, place).toEqual([])

  // Discord's dialog can't follow a choice, so it may only demand what every choice needs.
  for (const { component } of discordModal('Form', 'form.submit:c-1', form.fields).components as DiscordInput[]) {
    const { required } = describeArg(findArg(entry.command.args, component.custom_id)!)
    expect.soft(component.required, `${place}: ${component.custom_id}`).toBe(required)
  }

  const stated = form.fields
    .filter(({ value }) => value === undefined)
    .map((field) => [field.name, readStatedDefault(entry, field)] as const)
    .filter(([, value]) => value !== undefined)
  if (stated.length === 0) return

  const whenEmpty = await tryPlan(order)
  const whenTyped = await tryPlan(fillForm(order, Object.fromEntries(stated) as Values, services))
  expect.soft(summarize(whenEmpty), `${place}: ${stated.join(' ')}`).toEqual(summarize(whenTyped))
  if (!(whenEmpty instanceof UserError)) checkedDefaultCount += stated.length
}

type DiscordInput = { component: { custom_id: string; required: boolean } }

const listChoiceFields = ({ fields }: OpenForm): FormField[] =>
  fields.filter(({ options, isMultiple }) => options && !isMultiple)

const describeFields = ({ fields }: OpenForm): unknown =>
  fields.map(({ name, required, hint }) => [name, required, hint]).sort()

test.each(catalogue.entries.filter(({ command }) => Object.keys(command.args.shape).length > 0))(
  'the form of $path can be sent after each choice, forwards and back',
  async (entry) => {
    const first = await OpenForm.open(entry, entry.path)
    await checkState(entry, first, 'at first')

    for (const { name, options = [], required } of listChoiceFields(first)) {
      const form = await OpenForm.open(entry, `${entry.path} ${name}`)
      const values = options.map(({ value }) => value)
      if (!required) values.unshift('')

      const fieldsByValue = new Map<string, unknown>()
      for (const value of values) {
        await form.enter({ [name]: value })
        await checkState(entry, form, `${name}:${value}`)
        fieldsByValue.set(value, describeFields(form))
      }
      for (const value of values.toReversed()) {
        await form.enter({ [name]: value })
        await checkState(entry, form, `back at ${name}:${value}`)
        expect.soft(describeFields(form), `back at ${name}:${value}`).toEqual(fieldsByValue.get(value))
      }
    }
  },
)

test('the walk has compared defaults with real plans', () => {
  expect(checkedDefaultCount).toBeGreaterThan(200)
})

test.each<Values>([{}, { template: '9000' }, { template: '9001' }, { iso: 'debian-12.iso' }])(
  'with %o, the plan of a new VM accepts every node that its form offers, with every storage offered there',
  async (source) => {
    const form = await OpenForm.open(catalogue.get('vm create')!, JSON.stringify(source))
    const listOffered = (name: string) => form.fields.find((field) => field.name === name)!.options!
    await form.enter({ ...source, name: 'new1' })

    for (const { value: node } of listOffered('node')) {
      await form.enter({ node, storage: '' })
      for (const { value: storage } of listOffered('storage')) {
        await form.enter({ storage })
        const plan = await tryPlan(fillForm(form.order, form.submission, services))
        expect.soft(plan, `${node} ${storage}`).toMatchObject({ kind: 'job' })
      }
    }
  },
)
