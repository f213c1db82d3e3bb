import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { render as forDiscord, renderShort } from '../../src/chat/discord/render.ts'
import { render as forSlack, renderPlain } from '../../src/chat/slack/render.ts'
import { withPlainTimes } from '../../src/chat/web/plain-times.ts'
import { webSender } from '../../src/chat/web/sender.ts'
import type { Field, ListedMessage, Message } from '../../src/core/message.ts'
import { openWebChat } from '../fixtures/web-chat.ts'
import { messageProblems, pingsOf } from '../stand-ins/discord/message-rules.ts'
import { specProblems } from '../stand-ins/discord/spec.ts'
import { blockProblems, textsIn } from '../stand-ins/slack/index.ts'
import { cards, worst } from './renderings.ts'

const folder = join(import.meta.dirname, '../goldens')
/**
 * `UPDATE_GOLDENS=1 npm test -- test/chat/renderings.test.ts` writes what is drawn now; a person reads the difference.
 */
const isUpdating = process.env.UPDATE_GOLDENS === '1'
const key = 'c-1'
const english = { language: 'en' } as const
const spanish = { language: 'es', simulated: 'SIMULADO' } as const

/** One message as each platform is given it. */
async function drawn(message: Message, thread?: string) {
  const written: unknown[] = []
  const sender = webSender(
    { write: async (channel, { audience: _audience, ...entry }) => void written.push({ channel, ...entry }) },
    openWebChat,
  )
  await sender.post({ key, target: 'web:ops', message, ...(thread ? { thread } : {}) })
  const web = withPlainTimes(written[0] as ListedMessage)
  return { slack: forSlack(message, key, english), discord: forDiscord(message, key, english), web }
}

async function golden(name: string, now: string): Promise<string> {
  const file = join(folder, `${name}.json`)
  if (isUpdating) {
    await mkdir(folder, { recursive: true })
    await writeFile(file, now)
  }
  return readFile(file, 'utf8')
}

const problemsOf = ({ slack, discord }: Pick<Awaited<ReturnType<typeof drawn>>, 'slack' | 'discord'>) => {
  const { problems, unknown } = specProblems('create_message', discord)
  const rules = messageProblems(discord, { mayBeEphemeral: false, files: 0 })
  return [...blockProblems(slack.blocks), ...problems, ...unknown, ...rules, ...pingsOf(discord)]
}

describe('one neutral message, three platforms', () => {
  for (const [name, message] of Object.entries(cards)) {
    test(`${name} looks as it did`, async () => {
      const now = await drawn(message, name === 'log' ? key : undefined)
      expect(problemsOf(now)).toEqual([])
      const text = `${JSON.stringify(now, null, 2)}\n`
      expect(text).toBe(await golden(name, text))
    })
  }

  test('every state has a card of its own', () => {
    const marks = Object.values(cards).map(({ state }) => state)
    expect([...new Set(marks)].sort()).toEqual(
      ['failed', 'info', 'ok', 'queued', 'refused', 'running', 'stale', 'waiting', 'warning'].sort(),
    )
  })
})

describe('the worst of them stay within every limit', () => {
  for (const [name, message] of Object.entries(worst)) {
    test(name, async () => {
      expect(problemsOf(await drawn(message))).toEqual([])
      const marked = { slack: forSlack(message, key, spanish), discord: forDiscord(message, key, spanish) }
      expect(problemsOf(marked)).toEqual([])
      expect(problemsOf({ ...marked, discord: renderShort(message, key, '42', spanish) })).toEqual([])
      expect(problemsOf({ ...marked, discord: renderShort(message, key, undefined, spanish) })).toEqual([])
      expect(Buffer.byteLength(renderPlain(message).text)).toBeLessThanOrEqual(4000)
      const text = JSON.stringify(marked)
      expect(text.includes('\u202e')).toBe(false)
      expect(text.match(/SIMULADO/g)).toHaveLength(2)
      // No time is cut in the middle.
      expect(text.replace(/<!date\^\d+\^[^|>]+\|[^|>]+>|<t:\d+:\w>/g, '')).not.toMatch(/<!date|<t:|[\uFDD0\uFDD1]/)
    })
  }
})

describe('a field with a URL', () => {
  const url = 'https://10.0.0.1:8006/?console=kvm&vmid=100'
  const inSlack = 'https://10.0.0.1:8006/?console=kvm&amp;vmid=100'
  const withField = (field: Omit<Field, 'name'>) =>
    drawn({ title: 'VM 100', state: 'info', fields: [{ name: 'Console', ...field }] })

  test.each([
    ['Open', `<${inSlack}|Open>`, `[Open](${url})`],
    [url, `<${inSlack}|${inSlack}>`, `<${url}>`],
    ['a>\n`](b)', `<${inSlack}|a&gt; \`](b)>`, `[a> \\](b)](${url})`],
  ])('is one link with the label %j', async (value, slack, discord) => {
    const now = await withField({ value, url })
    expect(problemsOf(now)).toEqual([])
    expect(textsIn(now.slack.blocks[1])).toEqual([`*Console*\n${slack}`])
    expect(now.discord.components).toMatchObject([{ components: [{}, { content: `**Console** ${discord}` }] }])
    expect(now.web.message.fields).toEqual([{ name: 'Console', value, url }])
  })

  test.each(['http://pve1', 'javascript:alert(1)', 'https://a|b><!channel>', 'https://a)', url.repeat(50)])(
    'is text if the URL is not https, could end the link or is too long (%#)',
    async (url) => {
      const { slack, discord } = await withField({ value: 'Open' })
      expect(await withField({ value: 'Open', url })).toMatchObject({ slack, discord })
    },
  )
})
