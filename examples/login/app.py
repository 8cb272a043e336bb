"""Logins and password resets with Flask and SQLAlchemy. A token of the old password can survive a reset."""
import os

from flask import Flask
from sqlalchemy import create_engine, delete, update
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column


class Base(DeclarativeBase):
    id: Mapped[int] = mapped_column(primary_key=True)


class User(Base):
    __tablename__ = "users"
    generation: Mapped[int]  # counts the resets of the password


class Token(Base):
    __tablename__ = "tokens"
    user_id: Mapped[int]
    generation: Mapped[int]


engine = create_engine(os.environ["DATABASE_URL"].replace("postgres:", "postgresql+psycopg:", 1))
app = Flask(__name__)


@app.post("/users")
def signup():
    with Session(engine) as db, db.begin():
        db.add(user := User(generation=0))
        db.flush()
        return {"id": user.id}, 201


@app.post("/users/<int:id>/login")
def login(id):
    with Session(engine) as db, db.begin():
        # The bug: without FOR UPDATE, a whole reset fits between this read and the insert.
        user = db.get(User, id, with_for_update=os.environ["REPAIRED"] == "yes")
        db.add(Token(user_id=id, generation=user.generation))
    return "", 204


@app.post("/users/<int:id>/reset")
def reset(id):
    with Session(engine) as db, db.begin():
        db.execute(update(User).where(User.id == id).values(generation=User.generation + 1))
        db.execute(delete(Token).where(Token.user_id == id))
    return "", 204
