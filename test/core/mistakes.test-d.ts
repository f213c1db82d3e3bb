/**
 * Mistakes that must not compile. `npm run check` is what runs this file: `tsc` fails if a line after
 * `@ts-expect-error` has no error. Each mistake stands beside its correct twin, so that it cannot fail for another
 * reason.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { createErrorFactory, Unavailable, UserError } from '../../src/core/errors.ts'
import { defineTexts, defineTranslation, interpolate } from '../../src/core/language.ts'
import type { Strings } from '../../src/core/ports.ts'
import { defineStep } from '../../src/core/steps.ts'
import { defineWorker } from '../../src/core/worker.ts'

declare const strings: Strings
declare const maybeNode: string | undefined
declare const textOfUnknownOrigin: string

const errorsEn = { 'is-busy': { says: '{node} is busy.', hint: 'task list {node}' } } as const
const errorsEs = { 'is-busy': { says: '{node} está ocupado.', hint: 'task list {node}' } } as const

const commandEn = { summary: 'Stop', args: {}, strings: { title: 'Stop {node}' }, errors: errorsEn } as const
const commandEs = { summary: 'Detener', args: {}, strings: { title: 'Detener {node}' }, errors: errorsEs } as const
const command = { role: 'viewer', risk: 'reads', args: z.object({}), examples: [] } as const

const workerEn = { steps: { find: 'Find' }, done: '{node} found', errors: errorsEn } as const
const workerEs = { steps: { find: 'Buscar' }, done: '{node} encontrado', errors: errorsEs } as const
const worker = {
  steps: ['find'] as const,
  payload: z.object({}),
  locks: () => [],
  text: { en: workerEn, es: workerEs },
}

// Error codes

new UserError('unknown-node', { given: 'pve9', cluster: 'main', nodes: 'pve1' })
// @ts-expect-error A shared code is misspelt.
new UserError('unknown-nod', { given: 'pve9', cluster: 'main', nodes: 'pve1' })
// @ts-expect-error The code of one command is not a shared one.
new UserError('is-busy', { node: 'pve1' })

new Unavailable('redis-gone', { service: 'Redis' })
// @ts-expect-error The code of an outage is misspelt.
new Unavailable('redis-gon', { service: 'Redis' })

const busyError = createErrorFactory(errorsEn)
busyError('is-busy', { node: 'pve1' })
// @ts-expect-error The code is not in the factory's table.
busyError('is-bussy', { node: 'pve1' })

// Values

// @ts-expect-error A shared error lacks its values.
new UserError('unknown-node')

interpolate(strings.labels.cpuLoad, { percent: 5, cores: 2 })
// @ts-expect-error A value of a shared text is missing.
interpolate(strings.labels.cpuLoad, { percent: 5 })
// @ts-expect-error A value of a shared text is misspelt.
interpolate(strings.labels.cpuLoad, { percent: 5, core: 2 })
// @ts-expect-error A value may be undefined, which would show its placeholder.
interpolate('Stop {node}', { node: maybeNode })
// @ts-expect-error A text without a literal type would escape the check.
interpolate(textOfUnknownOrigin, { node: 'pve1' })

defineCommand({
  ...command,
  text: { en: commandEn, es: commandEs },
  plan({ translate, userError }) {
    userError('is-busy', { node: 'pve1' })
    // @ts-expect-error The command's own code is misspelt.
    userError('is-bussy', { node: 'pve1' })
    // @ts-expect-error A value of its error is misspelt.
    userError('is-busy', { nodo: 'pve1' })
    // @ts-expect-error The values of its text are missing.
    translate('title')
    // @ts-expect-error A value of its text is misspelt.
    translate('title', { nodo: 'pve1' })
    return answer({ title: translate('title', { node: 'pve1' }) })
  },
})

defineWorker({ ...worker, run: ({ step }) => step.verify('find', async () => ({ values: { node: 'pve1' } })) })
// @ts-expect-error The value of the title `done` is missing.
defineWorker({ ...worker, run: ({ step }) => step.verify('find', async () => ({})) })
// @ts-expect-error The value of the title `done` is misspelt.
defineWorker({ ...worker, run: ({ step }) => step.verify('find', async () => ({ values: { nodo: 'pve1' } })) })
// @ts-expect-error The result is not read back.
defineWorker({ ...worker, run: ({ step }) => step.run('find', async () => ({ values: { node: 'pve1' } })) })
defineWorker({
  ...worker,
  // @ts-expect-error The outcome does not rest on a read-back.
  run: async ({ step }) => step.finish(await step.run('find', async () => true), { values: { node: 'pve1' } }),
})
defineWorker({
  ...worker,
  // @ts-expect-error The list has a step without a label.
  steps: ['fnid'],
  run: ({ step }) => step.verify('find', async () => ({ values: { node: 'pve1' } })),
})

// Spanish

defineTexts({ en: { off: '{node} is off' }, es: { off: 'Está apagado {node}' } })
// @ts-expect-error It has another placeholder.
defineTexts({ en: { off: '{node} is off' }, es: { off: '{nodo} está apagado' } })
// @ts-expect-error It lacks a placeholder.
defineTexts({ en: { off: '{node} is off' }, es: { off: 'Está apagado' } })
// @ts-expect-error It has one more placeholder.
defineTexts({ en: { off: '{node} is off' }, es: { off: '{node} está apagado desde {time}' } })
// @ts-expect-error It lacks a text.
defineTexts({ en: { off: 'Off', on: 'On' }, es: { off: 'Apagado' } })

defineTranslation(errorsEn, errorsEs)
// @ts-expect-error The next step has another placeholder.
defineTranslation(errorsEn, { 'is-busy': { says: '{node} está ocupado.', hint: 'task list {nodo}' } })

defineTranslation(errorsEn, { 'is-busy': '{node} está ocupado.' })
// @ts-expect-error The short form of an error has another placeholder.
defineTranslation(errorsEn, { 'is-busy': '{nodo} está ocupado.' })
// @ts-expect-error The short form would leave the label of the button in English.
defineTranslation({ off: { says: 'Off', hint: 'node wake', button: 'Wake' } }, { off: 'Apagado' })
// @ts-expect-error Only an error has a short form.
defineTranslation({ states: { off: 'Off' } }, { states: 'Apagado' })

defineCommand({
  ...command,
  // @ts-expect-error A command's text has another placeholder.
  text: { en: commandEn, es: { ...commandEs, strings: { title: 'Detener {nodo}' } } },
  plan: () => answer({ title: '' }),
})

defineWorker({
  ...worker,
  // @ts-expect-error A worker's text has another placeholder.
  text: { en: workerEn, es: { ...workerEs, done: '{nodo} encontrado' } },
  run: ({ step }) => step.verify('find', async () => ({ values: { node: 'pve1' } })),
})

// Stored steps

const findNode = defineStep('find').returning<string>()

defineWorker({
  ...worker,
  async run({ step }) {
    // @ts-expect-error The step stores another type than it declares.
    await step.run(findNode, async () => 100)
    // @ts-expect-error The worker has no such step.
    await step.run(defineStep('fnid').returning<string>(), async () => 'pve1')
    const node = await step.verify(findNode, async () => 'pve1')
    return step.finish(node, { values: { node } })
  },
  async leftovers({ results }) {
    // @ts-expect-error The stored step is read as another type.
    results.get(findNode) satisfies number | undefined
    // @ts-expect-error A bare name has no type, so it cannot be read.
    results.get('find')
    // @ts-expect-error The name of the step is misspelt.
    results.has('fnid')
    return results.has('find') ? [results.get(findNode) ?? ''] : []
  },
})
