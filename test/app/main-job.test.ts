import { test } from 'vitest'
import { stateIcons } from '../../src/core/message.ts'
import { visibleText } from '../card-text.ts'
import { Channel } from '../cluster/guests/installation.ts'
import { Chat } from '../fixtures/web-chat.ts'
import { expectMainJobDone, type Platform } from './main-job-story.ts'

async function openWebChat(): Promise<Platform> {
  return {
    chat: { web: { listen: '127.0.0.1:0', signIn: 'none' } },
    admins: ['web:admin', 'web:operator'],
    signIn(webUrl) {
      const channel = new Channel(new Chat(webUrl!))
      return {
        async type(line) {
          const card = await channel.type(line)
          return `${stateIcons[card.state]} ${visibleText(card)}`
        },
      }
    },
    violations: [],
  }
}

test('in the web chat, three hosts become a cluster whose VM survives a drill', () => expectMainJobDone(openWebChat))
