/** Test data: the context that a conversation remembers after the user has asked "is web in ha?". */

export const subject = {
  guests: ['web'],
  nodes: [],
  said: 'is web in ha?',
  hosts: ['pve1'],
  list: ['web', 'db'],
  isGone: false,
  hasOtherObject: false,
  isReplaced: async () => false,
}
