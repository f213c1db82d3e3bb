/** Decides what each channel of the web chat is to a user, from the configuration and the user's roles. */

import type { ChannelPorts } from '../../chat/web/channels.ts'
import type { Standing } from '../../chat/web/readers.ts'
import type { Config } from '../../config.ts'
import { isDirectMessage, webRecipientOf } from '../../core/direct-messages.ts'
import { type Access, any, type Identity } from '../../core/roles.ts'
import { conversationOf, isCourseChannel } from '../../features/course/classroom/conversation.ts'
import { describeChannels } from '../channels.ts'
import { listWebChannels } from '../cluster-channels.ts'

export function createChannelRules(config: Config, access: Access): Pick<ChannelPorts, 'standingIn' | 'isProvided'> {
  const { clusterOf } = describeChannels(config)
  const configured = listWebChannels(config)
  // A student's channel stays private after the course has been turned off.
  const isPersonal = (channel: string): boolean =>
    webRecipientOf(`web:${channel}`) !== undefined || isCourseChannel(`web:${channel}`)

  return {
    isProvided: (channel) => configured.includes(channel) || isPersonal(channel),
    async standingIn(identity: Identity, channel: string): Promise<Standing> {
      const target = `web:${channel}`
      if (isDirectMessage({ identity, target }) || target === conversationOf(identity)) return 'owner'
      if (isPersonal(channel)) return 'barred'

      const scope = { channel: target, cluster: clusterOf(target) ?? any, pools: any } as const
      return (await access.may(identity, 'viewer', scope)) ? 'member' : 'outsider'
    },
  }
}
