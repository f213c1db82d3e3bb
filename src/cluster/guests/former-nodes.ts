/** Forwards to removed-nodes.ts until the commands import that file. */
export {
  describeRemovedNode as describeFormerNode,
  isOnRemovedNode as isOnFormerNode,
  summarizeRemovedNodes as summarizeFormerNodes,
} from './removed-nodes.ts'
