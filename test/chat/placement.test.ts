import { describe, expect, test } from 'vitest'
import type { ShownCard } from '../../src/chat/cards.ts'
import { parsePlace as parseDiscordPlace } from '../../src/chat/discord/place.ts'
import * as discord from '../../src/chat/discord/sender.ts'
import { MessageLocation } from '../../src/chat/slack/location.ts'
import * as slack from '../../src/chat/slack/sender.ts'
import type { Message } from '../../src/core/message.ts'

function buildCards(target: string, onlyTo: string) {
  const card = (message: Partial<Message>, rest: Partial<ShownCard> = {}): ShownCard => ({
    key: 'c-1',
    target,
    message: { title: 'web1', state: 'ok', ...message },
    ...rest,
  })
  const refused = (code: string): Partial<Message> => ({ state: 'refused', error: { code, says: '', hint: '' } })
  const offer = { expiresAtMs: 0, dueAtMs: undefined, node: undefined }

  return {
    result: card({}),
    progress: card({ state: 'running' }),
    job: card({ state: 'running', job: 'j-1' }),
    confirmation: card({ state: 'waiting' }),
    incident: card({}, { key: 'incident-1' }),
    'superseded card': card({ replacedBy: 'c-2' }),
    'reposted card': card({}, { replaced: { posted: 'C1/1' } }),
    'private answer': card({}, { onlyTo }),
    refusal: card(refused('not-allowed'), { onlyTo }),
    'confidential refusal': card(refused('not-allowed'), { onlyTo, isConfidential: true }),
    'confidential offer': card({ state: 'waiting', kind: 'offer' }, { onlyTo, offer, isConfidential: true }),
    question: card({ state: 'waiting', kind: 'question' }, { onlyTo }),
    offer: card({ state: 'waiting', kind: 'offer' }, { onlyTo, offer }),
    'closed offer': card({}, { onlyTo, offer }),
  }
}

describe('in Slack', () => {
  const cards = buildCards('slack:C1', 'slack:U1')

  test.each([
    ['result', 'command', 'public'],
    ['refusal', 'mention', 'private'],
    ['question', 'mention', 'private'],
    ['offer', 'command', 'private'],
    ['offer', 'mention', 'public'],
    ['confidential offer', 'mention', 'private'],
    ['superseded card', 'command', 'skip'],
  ] as const)('the post of the %s after a %s: %s', (name, trigger, expected) => {
    expect(slack.choosePost(cards[name], { answersMessage: trigger === 'mention' }).kind).toBe(expected)
  })

  test.each([
    ['result', 'C1/1', 'update'],
    ['closed offer', 'C1/1', 'update'],
    ['refusal', 'C1/1', 'make-private'],
    ['refusal', 'D1/1', 'update'],
    ['refusal', 'C1/1//p', 'update-ephemeral'],
    ['confirmation', 'C1/1//p', 'make-public'],
    ['confirmation', 'D1/1', 'check-approval'],
    ['superseded card', 'C1/1', 'remove'],
  ] as const)('the edit of the %s at %s: %s', (name, posted, expected) => {
    expect(slack.chooseEdit(cards[name], MessageLocation.parse(posted), { answersMessage: false }).kind).toBe(expected)
  })

  test.each([
    ['result', 'response-url'],
    ['progress', 'skip'],
    ['job', 'direct-message'],
    ['reposted card', 'move'],
  ] as const)('the %s where the bot may not post: %s', (name, expected) => {
    expect(slack.chooseFallback(cards[name])).toBe(expected)
  })
})

describe('in Discord', () => {
  const cards = buildCards('discord:1', 'discord:9')

  test.each([
    ['result', 'full'],
    ['incident', 'text-first'],
    ['offer', 'full'],
    ['refusal', 'short'],
    ['confidential refusal', 'direct-message'],
    ['private answer', 'direct-message'],
  ] as const)('the post of the %s without a token: %s', (name, expected) => {
    expect(discord.choosePost(cards[name])).toBe(expected)
  })

  test.each([
    ['result', '1/2', 'update'],
    ['refusal', '1/2', 'prefer-ephemeral'],
    ['private answer', '1/2', 'make-private'],
    ['private answer', 'ephemeral/2', 'update-ephemeral'],
    ['confirmation', 'ephemeral/2', 'make-public'],
    ['confirmation', '1/2/notice', 'keep-notice'],
    ['result', '1/2/notice', 'delete-notice'],
    ['superseded card', '1/2', 'remove'],
  ] as const)('the edit of the %s at %s: %s', (name, posted, expected) => {
    expect(discord.chooseEdit(cards[name], parseDiscordPlace(posted))).toBe(expected)
  })
})
