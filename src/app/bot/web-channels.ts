/** Decides what each channel of the web chat is to a user, from the configuration and the user's roles. */

import type { ChannelPorts } from '../../chat/web/channels.ts'
import type { Standing } from '../../chat/web/readers.ts'
import type { Config } from '../../config.ts'
import { isDirectMessage, webRecipientOf } from '../../core/direct-messages.ts'
import { type Access, any, type Identity } from '../../core/roles.ts'
import { describeChannels } from '../channels.ts'
import { listWebChannels } from '../cluster-channels.ts'

export function createChannelRules(config: Config, access: Access): Pick<ChannelPorts, 'standingIn' | 'isProvided'> {
  const { clusterOf } = describeChannels(config)
  const configured = listWebChannels(config)
  const isDirect = (channel: string): boolean => webRecipientOf(`web:${channel}`) !== undefined

  return {
    isProvided: (channel) => configured.includes(channel) || isDirect(channel),
    async standingIn(identity: Identity, channel: string): Promise<Standing> {
      const target = `web:${channel}`
      if (isDirectMessage({ identity, target })) return 'owner'
      if (isDirect(channel)) return 'barred'

      const scope = { channel: target, cluster: clusterOf(target) ?? any, pools: any } as const
      return (await access.may(identity, 'viewer', scope)) ? 'member' : 'outsider'
    },
  }
}
