/** Sends chat messages as the student Ana, for testing that the built-in course survives an upgrade. */
import type { Message } from '../../../../src/core/message.ts'
import type { RecordCrypto } from '../../../../src/engine/store/record-crypto.ts'
import { until } from '../../../fixtures/test-installation.ts'
import type { Chat, Listed } from '../../../fixtures/web-chat.ts'

export const isUnderWay = ({ state }: Message): boolean => state === 'queued' || state === 'running'

/** Sends a command as the student, and returns the reply once it is no longer queued or running. */
export async function askAsStudent(
  { chat, recordCrypto }: { chat: Chat; recordCrypto: RecordCrypto },
  line: string,
): Promise<Message> {
  const id = `c-${recordCrypto.name(await chat.say('ana', line, 'learn.ana'))}`
  const answer = await until(async () => {
    const reply = await fetch(`${chat.url}/api/messages?channel=learn.ana&user=ana`)
    const { messages } = (await reply.json()) as { messages: Listed[] }
    return messages.find((card) => card.id === id && !isUnderWay(card.message))
  }, line)
  return answer.message
}
