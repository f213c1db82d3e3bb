import { expect, onTestFinished, test } from 'vitest'
import { validateCards } from '../../../src/chat/slack/validate.ts'
import { Secret } from '../../../src/core/secret.ts'
import { cardChecks } from '../../../src/features/doctor/card-checks.ts'
import { createTranslator } from '../../../src/features/doctor/say.ts'
import { startSlack } from '../../stand-ins/slack/index.ts'

async function open(unsupportedBlocks: string[] = []) {
  const slack = await startSlack({ users: [], channels: [], unsupportedBlocks })
  onTestFinished(() => slack.close())
  const validate = () => validateCards({ botToken: new Secret(slack.botToken), apiUrl: slack.apiUrl })
  return { slack, check: (language: 'en' | 'es' = 'en') => cardChecks(validate, createTranslator(language)) }
}

test('every kind of card, the form and the Home tab go to Slack, and nothing is posted', async () => {
  const { slack, check } = await open()

  expect(await check()).toMatchObject([{ verdict: 'pass', found: 'Slack accepts all 8 kinds' }])
  expect(slack.calls().map(({ method }) => method)).toEqual(Array(8).fill('blocks.validate'))
  expect(slack.calls().slice(-2)).toMatchObject([
    { args: { view: { type: 'modal' } } },
    { args: { view: { type: 'home' } } },
  ])
})

test('a refused kind is named with Slack’s reason', async () => {
  const { check } = await open(['table', 'header'])

  expect(await check()).toMatchObject([
    { verdict: 'fail', found: 'Slack refuses tables: /blocks/1/type: unsupported type: table' },
    { verdict: 'fail', found: expect.stringMatching(/^Slack refuses the Home tab: .*header/) },
  ])
  expect((await check('es'))[0]!.found).toMatch(/^Slack rechaza las tablas: /)
})

test.each(['unknown_method', 'invalid_arguments', 'invalid_auth'])(
  '%s is "not checked", never a pass',
  async (code) => {
    const { slack, check } = await open()
    slack.error('blocks.validate', code)

    expect(await check()).toMatchObject([
      { verdict: 'unknown', found: expect.stringMatching(`^not checked .*${code}$`) },
    ])
    expect(slack.calls()).toHaveLength(1)
  },
)
