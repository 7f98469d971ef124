"""Runs unmodified vector stores against the server on the given port, without a vector index and then with one."""

import math
import sys
import time
import traceback

import sqlalchemy
from langchain_community.vectorstores import TiDBVectorStore as LangChainStore
from langchain_core.embeddings import Embeddings
from llama_index.core.schema import NodeRelationship, RelatedNodeInfo, TextNode
from llama_index.core.vector_stores.types import MetadataFilter, MetadataFilters, VectorStoreQuery
from llama_index.vector_stores.tidbvector import TiDBVectorStore as LlamaIndexStore
from sqlalchemy.orm import Session, declarative_base
from tidb_vector import DistanceMetric
from tidb_vector.integrations import TiDBVectorClient
from tidb_vector.sqlalchemy import VectorAdaptor, VectorType

SERVER = f"mysql+pymysql://root@127.0.0.1:{sys.argv[1]}"
URL = f"{SERVER}/vectors"
NUMBERS = range(1100)
TEXTS = [str(number) for number in NUMBERS]
METADATA = [{"tenant": number % 100} for number in NUMBERS]
server = sqlalchemy.create_engine(SERVER, isolation_level="AUTOCOMMIT").connect()


def vector_of(number):
    """Near numbers have near vectors."""
    return [math.cos(number / 400), math.sin(number / 400), 0.5]


QUERY = vector_of(500.2)


def expect(found, wanted):
    assert [int(each) for each in found] == wanted, f"expected {wanted}, found {found}"


def wait_for_indexes():
    deadline = time.monotonic() + 60
    while server.exec_driver_sql("SELECT 1 FROM information_schema.tiflash_indexes WHERE PROGRESS < 1").all():
        assert time.monotonic() < deadline, "the index was not built"
        time.sleep(0.05)


def rows_examined():
    return server.exec_driver_sql(
        "SELECT SUM(SUM_ROWS_EXAMINED) FROM performance_schema.events_statements_summary_by_digest"
        " WHERE SCHEMA_NAME = 'vectors'"
    ).scalar()


def add_index(table):
    server.exec_driver_sql(f"ALTER TABLE vectors.{table} ADD VECTOR INDEX ((VEC_COSINE_DISTANCE(embedding)))")


def check_store(search, delete, create_index):
    """`search` takes a tenant or None, and returns the three nearest numbers."""
    expect(search(None), [500, 501, 499])
    expect(search(7), [507, 407, 607])
    create_index()
    wait_for_indexes()
    delete("501")
    before = rows_examined()
    expect(search(None), [500, 499, 502])
    expect(search(1), [401, 601, 301])
    assert rows_examined() - before < 200, "the searches did not use the index"


def tidb_vector_client():
    options = dict(connection_string=URL, table_name="client", vector_dimension=3, distance_strategy="cosine")
    TiDBVectorClient(**options).insert(TEXTS, [vector_of(number) for number in NUMBERS], METADATA, TEXTS)
    # A second client checks the definition of the existing table.
    client = TiDBVectorClient(**options)
    check_store(
        lambda tenant: [row.id for row in client.query(QUERY, 3, tenant and {"tenant": {"$in": [tenant]}})],
        lambda id: client.delete([id]),
        lambda: add_index("client"),
    )


def tidb_vector_sqlalchemy():
    class Item(declarative_base()):
        __tablename__ = "item"
        id = sqlalchemy.Column(sqlalchemy.Integer, primary_key=True, autoincrement=False)
        embedding = sqlalchemy.Column(VectorType(3))

    engine = sqlalchemy.create_engine(URL, isolation_level="AUTOCOMMIT")
    Item.metadata.create_all(engine)
    adaptor = VectorAdaptor(engine)
    with Session(engine) as session:
        session.add_all(Item(id=number, embedding=vector_of(number)) for number in NUMBERS)
        session.commit()
        assert list(session.get(Item, 0).embedding) == [1, 0, 0.5]
        ordered = session.query(Item).order_by(Item.embedding.l2_distance(QUERY))
        check_store(
            lambda tenant: [item.id for item in ordered.filter(tenant is None or Item.id % 100 == tenant).limit(3)],
            lambda id: session.query(Item).filter(Item.id == int(id)).delete(),
            lambda: adaptor.create_vector_index(Item.embedding, DistanceMetric.L2, skip_existing=True),
        )
    assert adaptor.has_vector_index(Item.embedding)


def langchain():
    class NumberEmbeddings(Embeddings):
        def embed_query(self, text):
            return vector_of(float(text) if text[0].isdigit() else 0)

        def embed_documents(self, texts):
            return [self.embed_query(text) for text in texts]

    store = LangChainStore.from_texts(
        TEXTS, NumberEmbeddings(), METADATA, ids=TEXTS, connection_string=URL, table_name="langchain"
    )
    check_store(
        lambda tenant: [doc.page_content for doc in store.similarity_search("500.2", 3, tenant and {"tenant": tenant})],
        lambda id: store.delete([id]),
        lambda: add_index("langchain"),
    )


def llama_index():
    def node_of(number):
        text = TEXTS[number]
        source = {NodeRelationship.SOURCE: RelatedNodeInfo(node_id=text)}
        return TextNode(id_=text, text=text, embedding=vector_of(number), metadata=METADATA[number], relationships=source)

    def search(tenant):
        filters = tenant and MetadataFilters(filters=[MetadataFilter(key="tenant", value=tenant)])
        return store.query(VectorStoreQuery(query_embedding=QUERY, similarity_top_k=3, filters=filters)).ids

    store = LlamaIndexStore(connection_string=URL, table_name="llama", vector_dimension=3)
    store.add([node_of(number) for number in NUMBERS])
    check_store(search, store.delete, lambda: add_index("llama"))


server.exec_driver_sql("CREATE DATABASE vectors")
CHECKS = [tidb_vector_client, tidb_vector_sqlalchemy, langchain, llama_index]
failed = 0
for check in CHECKS:
    try:
        check()
    except Exception:
        failed += 1
        print(f"FAILED {check.__name__}\n{traceback.format_exc()[-1500:]}")
print(f"{len(CHECKS) - failed} passed, {failed} failed")
sys.exit(1 if failed else 0)
