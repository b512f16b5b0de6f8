/** Explains the errors of the detector. */
export const detectErrors = {
  DETECT_ANNOUNCEMENT_LATE: [
    'A transaction was announced after the detector had read it (HTTP 409), so its page stands. Wait for the answer to',
    'each announcement before you send its transaction.',
  ],
  DETECT_BAD_REQUEST: [
    'A request to the API lacks a field or has an invalid value (HTTP 400). Nothing was scored. The message names each',
    'field; correct them and send the request again.',
  ],
  DETECT_BLOCKS_UNREADABLE: [
    'The file or directory of a scan or of a `blocks` source is missing, has no usable rows, or exceeds a',
    '[limit](reference/exports.md#limits). The detector stops reading this source and continues with the others; if it',
    'was to be trained on this source, it exits. Name a [supported export](reference/exports.md), or `mainnet-sample`.',
  ],
  DETECT_BLOCK_INCOMPLETE: [
    'A node did not return the logs, balances or views that monitors need for a block. The detector asks the next node',
    'and [tries again](reference/monitors.md#when-a-node-fails). If this lasts, repair the node or add another address',
    'to `urls`.',
  ],
  DETECT_BLOCK_INVALID: [
    'A block lacks data that scoring needs, or has it in another format. If the block came from a file, the detector',
    'stops reading that source; if it came from a node, the detector requests it again. Provide unchanged',
    '`eth_getBlockByNumber` responses with full transactions. For a row of an export, the message names the line and',
    'the column; its [chain or unit](reference/exports.md#chain-and-unit) may have to be stated.',
  ],
  DETECT_BROKER_AWAY: [
    'No broker of a `kafka` source delivers messages of its topic. The detector keeps trying to rejoin the consumer',
    'group, with growing pauses and no time limit; nothing is lost. Check that the brokers are running, can be reached',
    'from here, and have the topic.',
  ],
  DETECT_CURSOR_CORRUPT: [
    'The file that records how far a chain was scored is damaged. The detector does not follow the chain, and its',
    'readiness check reports this. Remove the file and restart the detector: it starts at the head, so blocks produced',
    'in the meantime are not scored.',
  ],
  DETECT_DELIVERY_UNKNOWN: [
    'There is no failed webhook delivery with this ID (HTTP 404). `GET /api/v1/webhooks/failed` lists the failed',
    'deliveries.',
  ],
  DETECT_FOREST_FEATURES: [
    'The rows to score have a different number of features than the rows that the forest was trained on. Nothing was',
    'scored. Train a model with this version.',
  ],
  DETECT_FOREST_ROWS: [
    'A forest cannot be trained on these rows: there are none, or some are incomplete or not numeric. No model is',
    'created. Provide more data in the training source, or correct its content.',
  ],
  DETECT_LABELS_UNREADABLE: [
    '`windlass evaluate` was given a table without usable labels or features. Provide a header, a numeric column, and',
    'a label of 0 or 1 for each row; name the label column with `--label`.',
    '`windlass labels import` needs a hash and a label for each case, and stores nothing if one is invalid.',
  ],
  DETECT_LABEL_UNKNOWN: [
    'The transaction has no label that could be removed, or the label has expired. List the labels to see their',
    'hashes.',
  ],
  DETECT_MODEL_ACTIVE: [
    'The active isolation forest was to be deleted (HTTP 409). Nothing changed. Activate another model first.',
  ],
  DETECT_MODEL_CORRUPT: [
    'A model file, or the file that records the active model, is damaged. The model in use stays active; at startup,',
    'the detector trains a new one. Restore the file from a backup, or activate another model.',
  ],
  DETECT_MODEL_FEATURES: [
    'The model was trained on features that this version does not compute (HTTP 409). The model in use stays active.',
    'Activate a model that this version trained, or train one.',
  ],
  DETECT_MODEL_FOREIGN: [
    'A file in the model directory is not a model of this detector (HTTP 409). The model in use stays active. Keep',
    'only models in that directory.',
  ],
  DETECT_MODEL_NOT_READY: [
    'No model is trained yet (HTTP 503). `/health/ready` reports the training progress; send the request again when it',
    'passes.',
  ],
  DETECT_MODEL_NO_PREVIOUS: [
    'A rollback was requested, but no other model was active before the current one (HTTP 409). Nothing changed. List',
    'the models and activate one by its ID.',
  ],
  DETECT_MODEL_UNKNOWN: [
    'There is no model with this ID (HTTP 404). Nothing changed. List the models to see their IDs.',
  ],
  DETECT_MODEL_VERSION: [
    'The model file has a format that this version does not read (HTTP 409). The model in use stays active; at',
    'startup, the detector trains a new one. Use the version that wrote the file, or the new model.',
  ],
  DETECT_MODEL_WORSE: [
    'The model was compared with the active one on later transactions and ranked them worse (HTTP 409). The model in',
    'use stays active. Train a new one when there are more transactions or labels.',
  ],
  DETECT_MONITOR_INVALID: [
    'A [monitor](detector/monitors.md) names an ABI file, an event, a function or a field that does not exist, or a',
    'value of the wrong type, and the detector does not start. The message names the monitor and the key.',
  ],
  DETECT_NODE_ADDRESS: [
    'An address of a `node` source is not an HTTP or WebSocket address, and the detector does not start. Use addresses',
    'that start with `http://`, `https://`, `ws://` or `wss://`.',
  ],
  DETECT_NODE_ANSWER: [
    'A node sent an unexpected response. The detector switches to the next address and repeats the request. Check that',
    'the address is that of the JSON-RPC port.',
  ],
  DETECT_NODE_AWAY: [
    'None of the addresses of a source answers. The detector waits and tries again; the API continues to serve what',
    'was already scored. Check that a node is running and can be reached.',
  ],
  DETECT_NODE_BEHIND: [
    "The node's head is far below the last scored block. The detector waits for the node to catch up. If the chain was",
    'recreated, the detector notices and follows the new one.',
  ],
  DETECT_NODE_LIMIT: [
    'A provider accepts no more calls for a while: its rate limit or the quota of the plan is used up. The detector',
    'uses the next address, or waits as long as the provider asks for and then continues where it stopped. To avoid',
    'it, raise `pollIntervalMs`, use a larger plan or add another address.',
  ],
  DETECT_NODE_OTHER_CHAIN: [
    'A node serves a chain with a different genesis block than the other addresses, or with another ID than the',
    "source's `chainId`. None of its blocks are scored. Use addresses of one chain only. If all addresses change to",
    'another chain, a source without `chainId` follows it.',
  ],
  DETECT_NODE_UNREACHABLE: [
    'One address of a source does not answer. The detector switches to the next one; if none is left, it reports',
    '[DETECT_NODE_AWAY](#detect_node_away).',
  ],
  DETECT_REDIS_AWAY: [
    'Redis cannot be reached, or refuses a command: its memory or disk is full, or the user may not run it. The API',
    'still answers predictions, but returns 503 for requests that list anomalies. Sources are read on, alerts are',
    'delivered to webhooks, and labels are kept on disk. Nothing is committed before Redis has stored the anomalies,',
    'so none is lost; after 10,000 that could not be stored, reading pauses.',
  ],
  DETECT_REDIS_CLUSTER: [
    'The Redis is a cluster of several masters, and the detector does not start: it needs all keys on one server. Use',
    'a single server, or Sentinels for a replacement when it fails.',
  ],
  DETECT_REVERT_TOO_DEEP: [
    'A chain was reorganised by more blocks than the detector can undo. Its history is unchanged. Restore an older',
    'snapshot, or start with an empty history.',
  ],
  DETECT_SCAN_INPUT: [
    'The node does not have what `scan` was asked for: a transaction is unknown or pending, or a range is reversed or',
    'lies beyond the head. Check that the node serves the right chain. If it keeps no index of old transactions, name',
    'the block instead. For a file, `--chain` names no known chain: pass its ID.',
  ],
  DETECT_SECRET_UNREADABLE: [
    'A file that the configuration names for a password or an address cannot be read or is empty, and the detector',
    'does not start. Mount the secret there, or correct the path.',
  ],
  DETECT_SENTRY_DSN: [
    'The file named by `sentry.dsnFile` does not contain the DSN of a Sentry project. Copy it from the settings of the',
    'project, under Client Keys. It has the form `https://KEY@HOST/PROJECT`.',
  ],
  DETECT_SNAPSHOT_INVALID: [
    "A snapshot of the detector's history is damaged, or was written by another version or with other settings. The",
    'history is unchanged. Start with an empty history: the detector learns again what is normal.',
  ],
  DETECT_TRAINING_SOURCE: [
    '`training.source` is `live`, but no source is a node, so there is nothing to train on. The detector exits. Add a',
    'node to the sources, or set `training.source` to `first`.',
  ],
  DETECT_TRAINING_TOO_FEW: [
    'There are too few transactions or labels to train a model. At the start, the training source ended before it',
    'provided `training.minTransactions` transactions, and the detector exits: add more blocks to the source, or lower',
    'the number. Later, the active models go on: ask again when there are more.',
  ],
  DETECT_TRANSACTION_UNKNOWN: [
    'The transaction has not been scored since the detector started, or its score is too old and no longer kept (HTTP',
    '404). It may still be in the metrics and the log.',
  ],
}
