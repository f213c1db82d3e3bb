import { type Fields, string } from './fields.ts'
import type { SlackMessage } from './transcript.ts'

/** How people and the rules of a workspace keep the bot from a message or a place. */
export interface ClosureControls {
  archiveChannel(channelId: string): void
  lockThread(threadTs: string): void
  /** The message is older than the workspace lets messages be edited. */
  closeEditWindow(message: SlackMessage): void
}

export interface Closures extends ClosureControls {
  /** The error with which Slack refuses this call, if it does. */
  findRefusal(method: string, args: Fields): string | undefined
}

export function createClosures(): Closures {
  const archivedChannels = new Set<string>()
  const lockedThreads = new Set<string>()
  const uneditableMessages = new Set<string>()

  return {
    archiveChannel: (channelId) => void archivedChannels.add(channelId),
    lockThread: (threadTs) => void lockedThreads.add(threadTs),
    closeEditWindow: ({ ts }) => void uneditableMessages.add(ts),
    findRefusal(method, args) {
      if (!method.startsWith('chat.')) return undefined
      if (archivedChannels.has(string(args.channel))) return method === 'chat.update' ? 'is_inactive' : 'is_archived'
      if (lockedThreads.has(string(args.thread_ts))) return 'restricted_action_thread_locked'
      if (method === 'chat.update' && uneditableMessages.has(string(args.ts))) return 'edit_window_closed'
      return undefined
    },
  }
}
