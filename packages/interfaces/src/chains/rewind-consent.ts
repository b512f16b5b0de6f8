/**
 * The file in the data directory of Windlass's own node with which a deploy lets it remove the blocks that contradict its
 * genesis. It holds the `config` of that genesis as JSON, and counts for no other. The node deletes it at its next start.
 */
export const rewindConsentFile = 'rewind-consent.json'
