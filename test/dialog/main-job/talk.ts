/** Conversations in which no job runs, so that all tests of a file can share their sites. */
import { afterAll, beforeAll } from 'vitest'
import { openSite, type Site } from './sites.ts'

export let office: Site
export let fresh: Site

export async function talk(conversation: string, { harness, place } = office) {
  harness.conversations.forget()
  harness.enqueued.length = 0
  const cards = []
  for (const line of conversation.split(' / ')) cards.push(await harness.say(line, 'admin', 'en', place))
  const shown = cards.filter(({ key }) => harness.outbox.cards.get(key)!.message.replacedBy === undefined)
  return { ...cards.at(-1)!, shownCount: shown.length }
}

/** Call it at the top of a test file. Its hooks set the variables above, and close what they have opened. */
export function useSites(): void {
  beforeAll(async () => {
    ;[office, fresh] = await Promise.all([openSite('office'), openSite('new')])
  })
  afterAll(() => Promise.all([office.harness.close(), fresh.harness.close()]))
}
