/** What happens to guests after a failure, and what to do about it. */
export const outlookEn = {
  labels: { next: 'What happens next', action: 'What to do' },
  down: '{guests} is not running.',
  downMany: '{guests} are not running.',
  unknown: '{guests} is down or unreachable: its state is unknown.',
  unknownMany: '{guests} are down or unreachable: their state is unknown.',
  more: '{count} more',
  anotherNode: 'another node',
  inMinutes: 'in {least} to {most} minutes',
  withinMinutes: 'within {most} minutes',
  withinOneMinute: 'within a minute',
  withoutQuorum:
    'The cluster has no quorum: nothing is started or recovered until it is back, and nodes that run HA guests reset themselves after 60 s.',
  restoreQuorum: 'Power on the nodes that are offline, or repair the network between them.',
  powerOn: 'Power on {node}.',
  powerOnByHand: 'Use the power button or the BMC of {node}: it has no Wake-on-LAN address and no power device.',
  checkNode: 'Check {node}: if it is off, power it on; if it is on, check its network cable and switch.',
  nothingToDo: 'Nothing to do.',
  quorum: {
    canLoseOne: 'Quorate: {present} of {expected} votes, can lose 1 more node',
    canLoseMany: 'Quorate: {present} of {expected} votes, can lose {margin} more nodes',
    canLoseNone: 'Quorate: {present} of {expected} votes, cannot lose another node',
    unclear:
      'Quorate with {present} of {expected} votes. How many more nodes it can lose is unknown, since corosync was told to expect other votes: pvecm status',
    lost: 'No quorum: {present} of {expected} votes, {needed} needed',
    lostUnclear: 'No quorum, although {present} of {expected} votes are online. See on a node: pvecm status',
  },
  forecasts: {
    restarts: 'HA restarts {guests} on {target} {when}.',
    mayRestart:
      'HA tries to restart {guests} on {target} {when}. Quorum could not verify that another node has the necessary disks and devices.',
    overdue: 'HA should have restarted {guests} on another node by now.',
    starts: 'HA starts {guests} on {node} within a minute.',
    startsOnRequest: 'HA starts {guests} within a minute.',
    startsAfterFailure: 'HA starts {guests} within 3 minutes.',
    needsNode: '{guests} is not managed by HA, so no other node takes it over.',
    needsStart: '{guests} is not managed by HA, so nothing starts it.',
    error: '{guests} is in the HA state "error": HA does nothing for it, not even if its node fails.',
    disarmed: 'HA is disarmed and does not restart {guests}.',
    noTarget: 'HA finds no node that may run {guests}. It keeps trying.',
    maintenance: 'HA cannot restart {guests}: the nodes that could take over are in maintenance mode.',
    tied: 'HA cannot start {guests} on another node: a disk, CD image or device exists only on {node}.',
    frozen: '{guests} starts when {node} is back from its reboot. No other node takes it over.',
    unfreezes: 'HA starts {guests} on {node} when its HA services have restarted, within 2 minutes.',
  },
  /** The same for several guests, where that reads differently. */
  forecastsMany: {
    needsNode: '{guests} are not managed by HA, so no other node takes them over.',
    needsStart: '{guests} are not managed by HA, so nothing starts them.',
    error: '{guests} are in the HA state "error": HA does nothing for them, not even if their node fails.',
    frozen: '{guests} start when {node} is back from its reboot. No other node takes them over.',
  },
  actions: {
    overdue: 'Look at what keeps HA from restarting {guests}.',
    needsStart: 'Start {guests}.',
    error: 'Correct the cause, then disable {guests} in HA and enable it again.',
    disarmed: 'Arm HA.',
    noTarget: 'If {node} stays offline, change the HA rules of {guests}.',
    maintenance:
      'If {node} stays offline, end the maintenance mode of another node: ha-manager crm-command node-maintenance disable NODE',
    frozen: 'If {node} is not back in 10 minutes, power it on.',
  },
}
