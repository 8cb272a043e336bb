--
-- PostgreSQL database dump
--

\restrict ZzOZSfaMkhxlibt43rYFYdptjLscEutT2Rycr622iBfYZK9xS4W1Y1VDkdg7oim

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: payments; Type: TABLE; Schema: public; Owner: postgres
--

CREATE TABLE public.payments (
    wallet integer
);


ALTER TABLE public.payments OWNER TO postgres;

--
-- Name: wallets; Type: TABLE; Schema: public; Owner: Shop Owner
--

CREATE TABLE public.wallets (
    id integer NOT NULL,
    note text
);


ALTER TABLE public.wallets OWNER TO "Shop Owner";

--
-- Name: wallets_id_seq; Type: SEQUENCE; Schema: public; Owner: Shop Owner
--

CREATE SEQUENCE public.wallets_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


ALTER TABLE public.wallets_id_seq OWNER TO "Shop Owner";

--
-- Name: wallets_id_seq; Type: SEQUENCE OWNED BY; Schema: public; Owner: Shop Owner
--

ALTER SEQUENCE public.wallets_id_seq OWNED BY public.wallets.id;


--
-- Name: wallets id; Type: DEFAULT; Schema: public; Owner: Shop Owner
--

ALTER TABLE ONLY public.wallets ALTER COLUMN id SET DEFAULT nextval('public.wallets_id_seq'::regclass);


--
-- Data for Name: payments; Type: TABLE DATA; Schema: public; Owner: postgres
--

COPY public.payments (wallet) FROM stdin;
\.


--
-- Data for Name: wallets; Type: TABLE DATA; Schema: public; Owner: Shop Owner
--

COPY public.wallets (id, note) FROM stdin;
1	it's\tGrüße; --\n\\.
2	\N
3	$$ /*
\.


--
-- Name: wallets_id_seq; Type: SEQUENCE SET; Schema: public; Owner: Shop Owner
--

SELECT pg_catalog.setval('public.wallets_id_seq', 3, true);


--
-- Name: wallets wallets_pkey; Type: CONSTRAINT; Schema: public; Owner: Shop Owner
--

ALTER TABLE ONLY public.wallets
    ADD CONSTRAINT wallets_pkey PRIMARY KEY (id);


--
-- Name: TABLE payments; Type: ACL; Schema: public; Owner: postgres
--

GRANT SELECT ON TABLE public.payments TO reader;


--
-- PostgreSQL database dump complete
--

\unrestrict ZzOZSfaMkhxlibt43rYFYdptjLscEutT2Rycr622iBfYZK9xS4W1Y1VDkdg7oim

