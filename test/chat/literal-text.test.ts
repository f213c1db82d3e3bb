import { expect, test } from 'vitest'
import { buildDrawings } from '../../src/chat/discord/drawings.ts'
import { escaped } from '../../src/chat/discord/texts.ts'
import { render } from '../../src/chat/slack/render.ts'
import { cutEscaped, plainText, readTyped } from '../../src/chat/slack/texts.ts'
import type { Message } from '../../src/core/message.ts'
import { textsIn } from '../stand-ins/slack/index.ts'

test.each([
  ['<https://a.example/long/b.iso?x=1&amp;y=2|https://a.example/l[…]b.iso>', 'https://a.example/long/b.iso?x=1&y=2'],
  ['<https://a.example/long/b.iso|a.example/long/…>', 'https://a.example/long/b.iso'],
  ['<https://a.example/b.iso|a.example/b.iso>', 'https://a.example/b.iso'],
  ['<http://a.example/b.iso|the installer>', 'http://a.example/b.iso'],
  ['server:<http://nas.example.com|NAS.example.com>', 'server:NAS.example.com'],
  ['<mailto:ana@example.com|ana@example.com>', 'ana@example.com'],
  ['see <#C0123|ops>', 'see #ops'],
  ['<tel:192168100200|192.168.100.200>', '192.168.100.200'],
])('the link %s of Slack was typed as %s', (sent, typed) => expect(readTyped(sent)).toBe(typed))

test.each(['bc:24:11:ab:cd:01', 'fd00:100:a::1/64', 'UPID:pve1:0A:0B:0C:qmstart:100:bot@pve!act:'])(
  'no part of %s becomes an emoji',
  (value) => {
    for (const write of [cutEscaped, escaped]) {
      expect(write(`It is ${value}.`, 200)).toBe(`It is \`${value}\`.`)
      expect(write(`\`ping ${value}\` at 03:12:45 on vm:100`, 200)).toBe(`\`ping ${value}\` at 03:12:45 on vm:100`)
    }
    expect(plainText(value, 75).emoji).toBe(false)
  },
)

test('shell lines are code, and none is shown in part', () => {
  const line = "pvesh create /cluster/backup --schedule '*/2:00' --comment '_a_ & *b*'"
  const value = Array(100).fill(line).join('\n')
  const message: Message = { title: 'Plan', state: 'info', fields: [{ name: 'By hand, in a shell', value }] }
  const inSlack = textsIn(render(message, 'c-1', { language: 'en' }).blocks)
    .join()
    .split('```')[1]!
    .split('\n')
  expect(inSlack.pop()).toBe(`and ${100 - inSlack.length} more`)
  expect(new Set(inSlack)).toEqual(new Set([line.replace('&', '&amp;')]))
  const [inDiscord] = buildDrawings(message, 'c-1', { language: 'en' })
  expect(JSON.stringify(inDiscord!.body)).toContain(`${line}\\nand `)
  expect(String(inDiscord!.files![0]!.data)).toBe(value)
})
