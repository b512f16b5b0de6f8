import asyncio
import json
import os

from web3 import AsyncWeb3, Web3
from web3.providers import WebSocketProvider

contract = json.loads(os.environ["CONTRACT"])
# web3.py expects the key that compilers write.
for entry in contract["abi"]:
    entry.setdefault("anonymous", False)


def over_http(url):
    w3 = Web3(Web3.HTTPProvider(url))
    sender = {"from": w3.eth.accounts[0]}
    deployed = w3.eth.wait_for_transaction_receipt(w3.eth.contract(**contract).constructor().transact(sender))
    storage = w3.eth.contract(address=deployed.contractAddress, abi=contract["abi"])
    receipt = w3.eth.wait_for_transaction_receipt(storage.functions.store(42).transact(sender))
    print(storage.events.Stored().process_receipt(receipt)[0].args.value)


async def over_web_socket(url):
    async with AsyncWeb3(WebSocketProvider(url)) as w3:
        sender = {"from": (await w3.eth.accounts)[0]}
        sent = await w3.eth.contract(**contract).constructor().transact(sender)
        deployed = await w3.eth.wait_for_transaction_receipt(sent)
        storage = w3.eth.contract(address=deployed.contractAddress, abi=contract["abi"])
        await w3.eth.subscribe("logs", {"address": storage.address})
        await storage.functions.store(42).transact(sender)
        async for message in w3.socket.process_subscriptions():
            print(storage.events.Stored().process_log(message["result"]).args.value)
            break


over_http(os.environ["HTTP"])
asyncio.run(over_web_socket(os.environ["WS"]))
