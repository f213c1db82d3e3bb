/** Blocks of commands in Slack and Discord. test/app/lab/tour.proof.test.ts pastes them in a browser. */
import { describe, expect, type TestContext, test } from 'vitest'
import { startLocalLab } from '../app/lab/local-lab.ts'
import { pasteReadme } from '../app/lab/readme-blocks.ts'
import { inWholeRun } from '../sample.ts'
import { until } from '../until.ts'
import { openDiscordPhone, openSlackPhone, type Phone } from './phones.ts'

const chats = {
  Slack: { open: openSlackPhone, lineBreak: '\n' },
  // An option of a slash command can have several rows. A client that gives it one turns line breaks into spaces.
  Discord: { open: openDiscordPhone, lineBreak: '\n' },
  'Discord in one row': { open: openDiscordPhone, lineBreak: ' ' },
}

describe.for([
  ['Discord in one row', 'es'],
  ...inWholeRun(['Slack', 'en'], ['Discord', 'en'], ['Slack', 'es'], ['Discord', 'es'], ['Discord in one row', 'en']),
] as const)('%s, %s', ([name, language]) => {
  async function openLab(scenario: string, { onTestFinished }: TestContext): Promise<Phone> {
    const { open, lineBreak } = chats[name]
    const phone = await open()
    onTestFinished(() => phone.close())
    await startLocalLab(`--scenario ${scenario}`, onTestFinished, phone.config)

    return { ...phone, type: (block) => phone.type(block.replace('/pve ', '').replaceAll('\n', lineBreak)) }
  }

  test("the README's blocks pass a drill and set a group, and a later line's refusal arrives", async (context) => {
    const phone = await openLab('cluster', context)
    await pasteReadme(phone, language, 'cluster')

    await phone.type('/pve whoami\n/pve vm start nowhere9')
    await until(async () => /(?:no|not).*nowhere9/i.test(await phone.read()), 'the refusal')
    expect(phone.violations).toEqual([])
  })

  test("the README's last block joins a node", async (context) => {
    const phone = await openLab('empty', context)
    await pasteReadme(phone, language, 'empty')
    expect(phone.violations).toEqual([])
  })
})
